#include "session/client/connection.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>

#include <future>

#include "session/wire/messages/sasl_authenticate.h"
#include "session/wire/messages/sasl_handshake.h"
#include "tests/session/client/connection_testing.h"

namespace slipstream {
namespace {

using asio::ip::tcp;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST_F(ConnectionTest, OpensAndUsesTheHighestCommonVersion) {
  const absl::Status called = CallAnsweredBy([](const RequestHeader& header) { return ClusterReply(header, "a"); });
  EXPECT_TRUE(called.ok()) << called;
  ASSERT_EQ(seen_.size(), 2u);
  EXPECT_EQ(seen_[0].api_key, ApiKey::kApiVersions);
  EXPECT_EQ(seen_[0].version, 3);
  EXPECT_EQ(seen_[1].api_key, ApiKey::kMetadata);
  EXPECT_EQ(seen_[1].version, 9);
  EXPECT_EQ(seen_[1].client_id, "slipstream");
}

// The first address must not use up the whole timeout, or no connection ever reaches the second.
TEST_F(ConnectionTest, AHostsSecondAddressIsTriedWhenTheFirstIsSilent) {
  // Nobody accepts there, and the one place in the queue is taken: what comes next gets no answer.
  const tcp::endpoint silent(asio::ip::make_address("127.0.0.2"), endpoint_.port);
  tcp::acceptor full(io_, silent.protocol());
  full.bind(silent);
  full.listen(0);
  tcp::socket taking_the_place(io_);
  taking_the_place.connect(silent);
  look_up_ = [silent](const std::string&) -> absl::StatusOr<HostAddresses> {
    return HostAddresses{silent.address(), asio::ip::address_v4::loopback()};
  };
  endpoint_.host = "two-addresses.test";
  config_.socket_connection_setup_timeout = std::chrono::seconds(1);
  const absl::Status opened = Open();
  EXPECT_TRUE(opened.ok()) << opened;
}

TEST_F(ConnectionTest, SeveralRequestsInFlightAreAnsweredInOrder) {
  ASSERT_TRUE(Open().ok());
  held_ = 3;
  for (const char* id : {"a", "b", "c"})
    script_.push_back([id](const RequestHeader& header) { return ClusterReply(header, id); });
  std::array<Result, 3> results;
  for (Result& result : results) StartCall(result);
  RunUntil([&] { return ended_.size() == 3; });
  EXPECT_THAT(ended_, ElementsAre(&results[0], &results[1], &results[2]));
  for (Result& result : results) ASSERT_TRUE(result.status->ok()) << *result.status;
  EXPECT_EQ(results[0].response.cluster_id, "a");
  EXPECT_EQ(results[1].response.cluster_id, "b");
  EXPECT_EQ(results[2].response.cluster_id, "c");
}

TEST_F(ConnectionTest, ALostConnectionFailsAllInFlight) {
  ASSERT_TRUE(Open().ok());
  held_ = 3;
  script_.push_back([](const RequestHeader&) { return Reply{{}, true}; });
  std::array<Result, 3> results;
  for (Result& result : results) StartCall(result);
  RunUntil([&] { return ended_.size() == 3; });
  for (Result& result : results) EXPECT_TRUE(absl::IsUnavailable(*result.status)) << *result.status;
}

TEST_F(ConnectionTest, ClosingCancelsWhatIsInFlight) {
  ASSERT_TRUE(Open().ok());
  Result result;
  StartCall(result);
  RunUntil([&] { return seen_.size() == 2; });
  connection_->Close();
  RunUntil([&] { return result.status.has_value() && broker_saw_the_end_; });
  EXPECT_TRUE(absl::IsCancelled(*result.status)) << *result.status;
}

class ConnectionOpeningTest : public ConnectionTest {
 protected:
  ConnectionOpeningTest() { config_.socket_connection_setup_timeout = std::chrono::hours(1); }
};

TEST_F(ConnectionOpeningTest, ClosingCancelsTheLookUpOfTheHost) {
  std::promise<void> answer;
  const auto asked = std::make_shared<std::promise<void>>();
  endpoint_.host = "a-name-server-that-is-silent";
  look_up_ = [held = answer.get_future().share(), asked](const std::string&) -> absl::StatusOr<HostAddresses> {
    asked->set_value();
    held.wait();
    return HostAddresses{};
  };
  StartOpening();
  io_.poll();
  asked->get_future().wait();
  io_.poll();
  ExpectCloseEndsOpening();
  answer.set_value();
}

TEST_F(ConnectionOpeningTest, ClosingCancelsTheConnecting) {
  // A full queue of connections that nobody accepts: the next one gets no answer from the kernel.
  tcp::acceptor full(io_, tcp::v4());
  full.bind({asio::ip::address_v4::loopback(), 0});
  full.listen(0);
  endpoint_.port = full.local_endpoint().port();
  tcp::socket in_the_queue(io_);
  in_the_queue.connect(full.local_endpoint());
  StartOpening();
  io_.poll();
  ExpectCloseEndsOpening();
}

TEST_F(ConnectionOpeningTest, ClosingCancelsTheHandshake) {
  script_.clear();
  StartOpening();
  RunUntil([&] { return seen_.size() == 1; });
  ExpectCloseEndsOpening();
  RunUntil([&] { return broker_saw_the_end_; });
}

TEST_F(ConnectionOpeningTest, WhatWasClosedBeforeIsNotOpened) {
  connection_ = Connection::Create(io_.get_executor(), endpoint_, config_);
  connection_->Close();
  asio::co_spawn(io_, connection_->Open(),
                 [this](std::exception_ptr, absl::Status status) { opened_ = std::move(status); });
  RunUntil([&] { return opened_.has_value(); });
  EXPECT_TRUE(absl::IsCancelled(*opened_)) << *opened_;
}

// KIP-368: what is to be sent meanwhile waits until the broker knows again who we are.
TEST_F(ConnectionTest, AuthenticatesAgainWhenTheSessionIsOld) {
  const auto offer = [](const RequestHeader& header) {
    ApiVersionsResponse response;
    response.api_keys = {{ApiKey::kApiVersions, 0, 4},
                         {ApiKey::kMetadata, 0, 9},
                         {ApiKey::kSaslHandshake, 0, 1},
                         {ApiKey::kSaslAuthenticate, 0, 2}};
    return Reply{EncodeResponse(response, header.version, header.correlation_id).bytes};
  };
  const auto shake = [](const RequestHeader& header) {
    return Reply{EncodeResponse(SaslHandshakeResponse(), header.version, header.correlation_id).bytes};
  };
  const auto accept = [](int64_t lifetime_ms) {
    return [lifetime_ms](const RequestHeader& header) {
      SaslAuthenticateResponse response;
      response.session_lifetime_ms = lifetime_ms;
      return Reply{EncodeResponse(response, header.version, header.correlation_id).bytes};
    };
  };
  config_.security.protocol = SecurityProtocol::kSaslPlaintext;
  config_.security.sasl.username = "alice";
  config_.security.sasl.password = Secret("hidden");
  script_ = {offer, shake, accept(1), shake, accept(3'600'000)};
  for (const char* id : {"a", "b", "c"})
    script_.push_back([id](const RequestHeader& header) { return ClusterReply(header, id); });
  const absl::Status opened = Open();
  ASSERT_TRUE(opened.ok()) << opened;
  std::array<Result, 2> results;
  for (Result& result : results) StartCall(result);
  RunUntil([&] { return ended_.size() == 2; });
  EXPECT_EQ(CallOnce(), absl::OkStatus());
  std::vector<ApiKey> keys;
  for (const RequestHeader& header : seen_) keys.push_back(header.api_key);
  EXPECT_THAT(
      keys, ElementsAre(ApiKey::kApiVersions, ApiKey::kSaslHandshake, ApiKey::kSaslAuthenticate, ApiKey::kSaslHandshake,
                        ApiKey::kSaslAuthenticate, ApiKey::kMetadata, ApiKey::kMetadata, ApiKey::kMetadata));
  EXPECT_EQ(results[1].response.cluster_id, "b");
}

// An address of one cluster may lead to another one later, whose topics have the same names.
TEST_F(ConnectionTest, ABrokerOfAnotherClusterIsNotOpened) {
  script_.push_back([](const RequestHeader& header) { return ClusterReply(header, "B"); });
  expected_cluster_ = "A";
  const absl::Status opened = Open();
  EXPECT_TRUE(absl::IsFailedPrecondition(opened)) << opened;
  EXPECT_EQ(opened.message(),
            absl::StrCat("broker ", endpoint_.ToString(), " belongs to cluster B now, expected cluster A"));
}

TEST_F(ConnectionTest, ABrokerOfTheSameClusterIsOpened) {
  script_.push_back([](const RequestHeader& header) { return ClusterReply(header, "A"); });
  expected_cluster_ = "A";
  const absl::Status opened = Open();
  EXPECT_TRUE(opened.ok()) << opened;
}

TEST_F(ConnectionTest, ANewBrokerSaysItselfThatItIsNotTheOneMeant) {
  const auto versions_with = [](KafkaError error) {
    return [error](const RequestHeader& header) {
      ApiVersionsResponse response;
      response.error_code = error;
      response.api_keys = {{ApiKey::kApiVersions, 0, 5}, {ApiKey::kMetadata, 0, 9}};
      return Reply{EncodeResponse(response, header.version, header.correlation_id).bytes};
    };
  };
  script_ = {versions_with(KafkaError::kNone), versions_with(KafkaError::kRebootstrapRequired)};
  expected_cluster_ = "A";
  ExpectLost(Open(), absl::StatusCode::kFailedPrecondition, "no longer belongs to broker 7 of cluster A");
  ASSERT_EQ(seen_.size(), 2u);
  EXPECT_EQ(seen_[1].version, 5);
}

TEST_F(ConnectionTest, AnOldBrokerIsAskedForItsVersionsInVersion0) {
  const auto unsupported = [](const RequestHeader& header) {
    ApiVersionsResponse response;
    response.error_code = KafkaError::kUnsupportedVersion;
    response.api_keys = {{ApiKey::kApiVersions, 0, 0}};
    return Reply{EncodeResponse(response, 0, header.correlation_id).bytes};
  };
  script_ = {unsupported, Versions};
  const absl::Status opened = Open();
  ASSERT_TRUE(opened.ok()) << opened;
  ASSERT_EQ(seen_.size(), 2u);
  EXPECT_EQ(seen_[0].version, 3);
  EXPECT_EQ(seen_[1].version, 0);
  EXPECT_EQ(connection_->VersionFor(ApiKey::kMetadata, 0, 13).value(), 9);
}

// Lays every large frame 777 bytes behind the beginning of a page.
class LandingAt777 final : public FrameLanding {
 public:
  size_t ShiftFor(ByteSpan frame_begin, int16_t version) override {
    ++asked;
    begin.assign(frame_begin.begin(), frame_begin.end());
    EXPECT_EQ(version, 9);
    return 777;
  }
  int asked = 0;
  std::vector<std::byte> begin;
};

TEST_F(ConnectionTest, ALargeFrameLandsWhereItIsWanted) {
  const Replier large = [](const RequestHeader& header) {
    MetadataResponse response;
    for (int32_t i = 0; i < 5'000; ++i) response.brokers.push_back({BrokerId{i}, "a.host.with.a.name", 9092, {}});
    return Reply{EncodeResponse(response, header.version, header.correlation_id).bytes};
  };
  script_ = {Versions, [](const RequestHeader& header) { return ClusterReply(header, "small"); }, large};
  ASSERT_TRUE(Open().ok());
  LandingAt777 landing;
  BufferPool pool(2);
  ReceivedFrame frame;
  Result small, landed;
  for (Result* result : {&small, &landed}) {
    EXPECT_EQ(landing.asked, 0) << "a small frame may lie anywhere";
    asio::co_spawn(io_, connection_->Call(request_, result->response, pool, frame, 9, &landing),
                   [result](std::exception_ptr, absl::Status status) { result->status = std::move(status); });
    RunUntil([&] { return result->status.has_value(); });
    ASSERT_TRUE(result->status->ok()) << *result->status;
  }
  EXPECT_EQ(landing.asked, 1);
  EXPECT_EQ(reinterpret_cast<uintptr_t>(frame.bytes.data()) % kPageBytes, 777u);
  ASSERT_EQ(landed.response.brokers.size(), 5'000u);
  EXPECT_EQ(landed.response.brokers.back().node_id, BrokerId{4'999});
  EXPECT_TRUE(std::ranges::equal(landing.begin, frame.bytes.first(landing.begin.size())));
}

}  // namespace
}  // namespace slipstream
