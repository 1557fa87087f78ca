#include "log/io/disk_call.h"

#include <gtest/gtest.h>

#include <boost/asio/post.hpp>

#include <algorithm>
#include <future>
#include <stdexcept>
#include <thread>

#include "log/io/threaded_queue.h"
#include "tests/support/run.h"

namespace slipstream {
namespace {

class DiskCallTest : public testing::Test {
 protected:
  DiskCallTest() { queue_.ServeClients(); }

  static absl::StatusOr<std::thread::id> ThreadOfCall() {
    return CallDisk([]() -> absl::StatusOr<std::thread::id> { return std::this_thread::get_id(); });
  }
  void Begin(absl::FunctionRef<absl::Status()> work) {
    asio::co_spawn(io_, queue_.DoPausable(work), [this](std::exception_ptr thrown, absl::Status status) {
      EXPECT_TRUE(!thrown && status.ok()) << status;
      ++ended_;
    });
  }

  const std::thread::id own_ = std::this_thread::get_id();
  asio::io_context io_;
  ThreadedIoQueue queue_;
  int ended_ = 0;
};

TEST_F(DiskCallTest, CallsChangeThreadsOnlyIfClientsAreServed) {
  for (const bool serves : {false, true}) {
    ThreadedIoQueue queue;
    if (serves) queue.ServeClients();
    const auto work = [&] {
      for (int call = 0; call < 3; ++call) {
        EXPECT_EQ(CurrentDiskWait(), serves ? DiskWait::kPauses : DiskWait::kBlocks);
        EXPECT_EQ(ThreadOfCall().value() != own_, serves);
        EXPECT_EQ(std::this_thread::get_id(), own_);
      }
      return CallDisk([] { return absl::NotFoundError("no file"); });
    };
    EXPECT_EQ(RunToEnd(queue.DoPausable(work)), absl::NotFoundError("no file"));
  }
}

TEST_F(DiskCallTest, OthersRunWhileTheWorkIsPaused) {
  std::promise<void> other_ran;
  const std::future<void> ran = other_ran.get_future();
  const auto work = [&] {
    asio::post(io_, [&] {
      EXPECT_EQ(CurrentDiskWait(), DiskWait::kBlocks);
      other_ran.set_value();
    });
    return WaitForDisk([&] { EXPECT_EQ(ran.wait_for(kPatience), std::future_status::ready); });
  };
  Begin(work);
  RunUntil(io_, [&] { return ended_ == 1; });
}

TEST_F(DiskCallTest, TryWithoutDiskRefusesCallsInAndOutsideOfWork) {
  const auto refused = [] {
    EXPECT_EQ(CurrentDiskWait(), DiskWait::kIsRefused);
    const absl::Status waited = WaitForDisk([] { ADD_FAILURE() << "the call was made"; });
    EXPECT_TRUE(absl::IsResourceExhausted(waited));
    EXPECT_TRUE(absl::IsResourceExhausted(ThreadOfCall().status()));
  };
  const auto work = [&] {
    const DiskWait before = CurrentDiskWait();
    EXPECT_FALSE(TryWithoutDisk(refused));
    EXPECT_TRUE(TryWithoutDisk([] {}));
    EXPECT_EQ(CurrentDiskWait(), before);
    return ThreadOfCall().status();
  };
  EXPECT_TRUE(work().ok());
  EXPECT_TRUE(RunToEnd(queue_.DoPausable(work)).ok());
}

TEST_F(DiskCallTest, TheWorkGetsTheExceptionOfItsCall) {
  const auto call = [] { throw std::runtime_error("of the call"); };
  const auto work = [&] {
    EXPECT_THROW(WaitForDisk(call).IgnoreError(), std::runtime_error);
    return ThreadOfCall().status();
  };
  EXPECT_TRUE(RunToEnd(queue_.DoPausable(work)).ok());
}

TEST_F(DiskCallTest, TheCallerGetsTheExceptionOfItsWork) {
  for (const bool pauses_first : {false, true}) {
    const auto work = [&]() -> absl::Status {
      if (pauses_first) ThreadOfCall().IgnoreError();
      throw std::runtime_error("of the work");
    };
    EXPECT_THROW(RunToEnd(queue_.DoPausable(work)).IgnoreError(), std::runtime_error);
    EXPECT_EQ(CurrentDiskWait(), DiskWait::kBlocks);
  }
}

TEST_F(DiskCallTest, WorksBeyondTheLimitOfFibersWaitTheirTurn) {
  int running = 0, running_max = 0;
  const auto work = [&] {
    running_max = std::max(running_max, ++running);
    absl::Status called = ThreadOfCall().status();
    --running;
    return called;
  };
  for (int i = 0; i < 300; ++i) Begin(work);
  RunUntil(io_, [&] { return ended_ == 300; });
  EXPECT_EQ(running_max, 128);  // IoQueue::kFibersMax
}

}  // namespace
}  // namespace slipstream
