// A broker that answers by a script, and a connection to it.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "session/client/connection.h"
#include "session/wire/messages/api_versions.h"
#include "session/wire/messages/metadata.h"
#include "tests/support/patience.h"
#include "tests/support/run.h"

namespace slipstream {

// Bytes to send for a request; none: stay silent.
struct Reply {
  std::vector<std::byte> bytes;
  bool close = false;  // after them
  bool deaf = false;   // nothing is read any more
};
using Replier = std::function<Reply(const RequestHeader&)>;

inline Reply Versions(const RequestHeader& header) {
  ApiVersionsResponse response;
  response.api_keys = {{ApiKey::kApiVersions, 0, 4}, {ApiKey::kMetadata, 0, 9}};
  return {EncodeResponse(response, header.version, header.correlation_id).bytes};
}
// A Metadata answer that tells of cluster `id`.
inline Reply ClusterReply(const RequestHeader& header, const std::string& id) {
  MetadataResponse response;
  response.cluster_id = id;
  return {EncodeResponse(response, header.version, header.correlation_id).bytes};
}
inline Reply SizePrefix(int32_t size) {
  Reply reply;
  AppendBigEndian(reply.bytes, size);
  return reply;
}

class ConnectionTest : public ::testing::Test {
 protected:
  ConnectionTest()
      : acceptor_(io_, {asio::ip::address_v4::loopback(), 0}),
        endpoint_{"127.0.0.1", acceptor_.local_endpoint().port()} {
    asio::co_spawn(io_, Broker(), asio::detached);
  }

  // Answers the requests in order by the script, once `held` of them are there.
  asio::awaitable<void> Broker() {
    auto [accept_error, socket] = co_await acceptor_.async_accept(kAwait);
    if (accept_error) co_return;
    std::vector<RequestHeader> waiting;
    while (true) {
      std::vector<std::byte> size(4);
      auto [size_error, size_read] = co_await asio::async_read(socket, asio::buffer(size), kAwait);
      if (size_error) break;
      std::vector<std::byte> frame(static_cast<size_t>(ReadBigEndian<int32_t>(size, 0)));
      auto [error, read] = co_await asio::async_read(socket, asio::buffer(frame), kAwait);
      if (error) break;
      ByteCursor cursor(frame);
      waiting.push_back(DecodeRequestHeader(cursor).value());
      if (seen_.empty() || waiting.size() >= held_) {
        for (const RequestHeader& header : std::exchange(waiting, {})) {
          seen_.push_back(header);
          if (script_.empty()) continue;
          const Reply reply = script_.front()(header);
          script_.pop_front();
          auto [write_error, written] = co_await asio::async_write(socket, asio::buffer(reply.bytes), kAwait);
          if (write_error || reply.close) co_return;
          if (reply.deaf) co_await asio::steady_timer(io_, asio::steady_timer::time_point::max()).async_wait(kAwait);
        }
      }
    }
    broker_saw_the_end_ = true;
  }

  template <typename Condition>
  void RunUntil(Condition condition, const std::source_location& where = std::source_location::current()) {
    slipstream::RunUntil(io_, condition, where);
  }
  void StartOpening() {
    connection_ = Connection::Create(io_.get_executor(), endpoint_, config_, look_up_);
    connection_->Expect(expected_cluster_, BrokerId{7});
    asio::co_spawn(io_, connection_->Open(),
                   [this](std::exception_ptr, absl::Status status) { opened_ = std::move(status); });
  }
  absl::Status Open() {
    StartOpening();
    RunUntil([&] { return opened_.has_value(); });
    return opened_.value_or(absl::InternalError("it hangs"));
  }
  // Nothing but Close can end it: any deadline is far away.
  void ExpectCloseEndsOpening() {
    ASSERT_FALSE(opened_) << *opened_;
    connection_->Close();
    RunUntil([&] { return opened_.has_value(); });
    EXPECT_TRUE(absl::IsCancelled(*opened_)) << *opened_;
    EXPECT_THAT(std::string(opened_->message()), ::testing::HasSubstr(endpoint_.ToString()));
  }
  // One Metadata call's result.
  struct Result {
    MetadataResponse response;
    std::optional<absl::Status> status;
  };
  void StartCall(Result& result) {
    asio::co_spawn(io_, connection_->Call(request_, result.response),
                   [this, &result](std::exception_ptr, absl::Status status) {
                     result.status = std::move(status);
                     ended_.push_back(&result);
                   });
  }
  absl::Status CallOnce() {
    Result result;
    StartCall(result);
    RunUntil([&] { return result.status.has_value(); });
    return result.status.value_or(absl::InternalError("it hangs"));
  }
  // The status of a call that is answered so, on a connection that is good until then.
  absl::Status CallAnsweredBy(Replier reply) {
    script_ = {Versions, std::move(reply)};
    const absl::Status opened = Open();
    EXPECT_TRUE(opened.ok()) << opened;
    return opened.ok() ? CallOnce() : opened;
  }
  void ExpectLost(const absl::Status& status, absl::StatusCode code, const std::string& what) {
    EXPECT_EQ(status.code(), code) << status;
    EXPECT_THAT(std::string(status.message()),
                ::testing::AllOf(::testing::HasSubstr(endpoint_.ToString()), ::testing::HasSubstr(what)));
    EXPECT_TRUE(connection_->closed());
    EXPECT_EQ(CallOnce(), status) << "what came first is told from then on";
  }

  asio::io_context io_;
  asio::ip::tcp::acceptor acceptor_;
  Endpoint endpoint_;
  ClientConfig config_;
  HostLookup::BlockingLookup look_up_;
  std::string expected_cluster_;
  std::deque<Replier> script_{Versions};
  size_t held_ = 1;
  std::vector<RequestHeader> seen_;
  bool broker_saw_the_end_ = false;
  MetadataRequest request_;
  std::vector<Result*> ended_;
  std::shared_ptr<Connection> connection_;
  std::optional<absl::Status> opened_;
};

}  // namespace slipstream
