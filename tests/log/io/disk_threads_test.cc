#include "log/io/disk_threads.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <stdexcept>
#include <thread>

#include "tests/support/run.h"

namespace slipstream {
namespace {

asio::awaitable<bool> RunsElsewhere() {
  const std::thread::id here = std::this_thread::get_id();
  const std::thread::id there = co_await OnDiskThread([] { return std::this_thread::get_id(); });
  co_return there != here&& std::this_thread::get_id() == here;
}

TEST(DiskThreadsTest, WorkRunsElsewhereAndItsCallerGoesOnWhereItWas) { EXPECT_TRUE(RunToEnd(RunsElsewhere())); }

asio::awaitable<bool> Throws() {
  try {
    co_await OnDiskThread([]() -> int { throw std::runtime_error("of the work"); });
  } catch (const std::runtime_error&) {
    co_return true;
  }
  co_return false;
}

TEST(DiskThreadsTest, AnExceptionReachesTheCaller) { EXPECT_TRUE(RunToEnd(Throws())); }

TEST(DiskThreadsTest, AContextWaitsForWorkThatUsesItsCoroutines) {
  std::promise<void> begun;
  std::atomic<bool> ended = false;
  {
    asio::io_context io;
    asio::co_spawn(
        io,
        [&]() -> asio::awaitable<void> {
          std::string of_the_coroutine(100, 'x');
          co_await OnDiskThread([&] {
            begun.set_value();
            std::this_thread::sleep_for(std::chrono::milliseconds(20));  // longer than the context is used
            ended = of_the_coroutine.size() == 100;
            return 0;
          });
        },
        RethrowException{});
    io.poll();
    begun.get_future().wait();
  }
  EXPECT_TRUE(ended);
}

TEST(DiskThreadsTest, ThreadsStartOnlyWhenTheOthersAreBusy) {
  DiskThreads threads(2);
  EXPECT_EQ(threads.thread_count(), 0u);
  std::promise<void> go_on;
  const std::shared_future<void> may_end = go_on.get_future().share();
  std::atomic<int> ended = 0;
  for (int i = 0; i < 5; ++i) {
    threads.Do([&ended, may_end] {
      may_end.wait();
      ++ended;
    });
  }
  EXPECT_EQ(threads.thread_count(), 2u);
  go_on.set_value();
  while (ended < 5) std::this_thread::yield();
}

}  // namespace
}  // namespace slipstream
