#include "tools/backup/write/fetch_threads.h"

#include <gtest/gtest.h>

#include <boost/asio/use_future.hpp>

#include <future>
#include <thread>

#include "tests/support/batches.h"
#include "tests/support/no_questions_leader.h"
#include "tools/backup/write/thread_endpoint.h"

namespace slipstream {
namespace {

TEST(FetchThreadsTest, ATransferEvensOutBothThreads) {
  EXPECT_EQ(CountForRelief({1, 64}, 0), 32U);
  EXPECT_EQ(CountForRelief({0.9, 3}, 0), 1U);
  EXPECT_EQ(CountForRelief({1, 8}, 0.5), 2U);
  EXPECT_EQ(CountForRelief({1, 2}, 0.5), 1U);
}

asio::awaitable<std::thread::id> IdOfThread() { co_return std::this_thread::get_id(); }

// Notes on which threads it has fetched, and its frame was released.
struct ThreadNotingLeader final : NoQuestionsLeader {
  BrokerId broker_id() const override { return BrokerId{1}; }
  const Endpoint& endpoint() const override { return address; }
  asio::awaitable<absl::StatusOr<bool>> SupportsTopicIds() override { co_return true; }
  asio::awaitable<absl::Status> Fetch(FetchExchange& exchange, int16_t) override {
    threads.push_back(std::this_thread::get_id());
    exchange.response.responses.emplace_back().partitions.emplace_back().records.bytes = batches;
    exchange.landing(exchange.response.responses.front(), 3);
    exchange.frame.reset(batches.data(), [this](void*) { threads.push_back(std::this_thread::get_id()); });
    co_return absl::OkStatus();
  }
  void Close() override {}

  Endpoint address;
  std::vector<std::byte> batches = MakeRun({}, 3);
  std::vector<std::thread::id> threads;
};

TEST(FetchThreadsTest, TheOtherThreadFetchesChecksAndReleases) {
  for (const bool is_corrupt : {false, true}) {
    asio::io_context io;
    const std::shared_ptr<IoThread> thread = IoThread::Start("test").value();
    auto owned = std::make_unique<ThreadNotingLeader>();
    ThreadNotingLeader& leader = *owned;
    if (is_corrupt) leader.batches.back() ^= std::byte{1};
    const std::unique_ptr<LeaderEndpoint> endpoint = UseOnThread(io, thread, std::move(owned));
    FetchExchange exchange;
    std::thread::id landed_on;
    exchange.landing = [&](const FetchableTopicResponse&, int32_t) {
      landed_on = std::this_thread::get_id();
      return std::optional<FilePosition>();
    };
    std::future<absl::Status> fetched =
        asio::co_spawn(io, endpoint->Fetch(exchange, FetchRequest::kVersionMax), asio::use_future);
    io.run();
    ASSERT_TRUE(fetched.get().ok());
    EXPECT_EQ(landed_on, std::this_thread::get_id());
    EXPECT_EQ(exchange.response.responses.at(0).partitions.at(0).records.bytes.size(), leader.batches.size());
    EXPECT_EQ(HasValidCrcs(exchange.frame), !is_corrupt);
    exchange.frame.reset();
    const std::thread::id other =
        asio::co_spawn(thread->io(), IdOfThread(), asio::use_future).get();  // after the release
    EXPECT_EQ(leader.threads, std::vector(2, other));
  }
}

}  // namespace
}  // namespace slipstream
