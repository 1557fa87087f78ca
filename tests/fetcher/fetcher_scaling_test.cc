#include "fetcher/threads/fetcher_scaling.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace slipstream {
namespace {

class FetcherScalingTest : public ::testing::Test {
 protected:
  void FallBehind(size_t on_first, size_t on_second = 0) {
    load_[0].partitions = on_first;
    load_[1].partitions = on_second;
  }
  // Each thread with bulk partitions fetches for `percent` of its time.
  int ThreadsAfter(std::chrono::milliseconds duration, int percent) {
    for (const auto end = now_ + duration; now_ < end;) {
      const std::chrono::nanoseconds pause = scaling_.pause();
      now_ += pause;
      for (BulkLoad& lane : load_) {
        const bool copies = lane.partitions > 0;
        lane.bytes = copies ? static_cast<uint64_t>(pause.count()) / ns_per_byte_ : 0;
        lane.fetching = copies ? pause * percent / 100 : std::chrono::nanoseconds(0);
      }
      Apply(scaling_.Decide(load_, now_));
    }
    return load_[1].is_running ? 2 : 1;
  }
  void Apply(ScalingStep step) {
    const size_t partitions = load_[0].partitions + load_[1].partitions;
    if (step == ScalingStep::kShare) {
      ++shares_;
      load_[1].is_running = second_can_start_;
      if (second_can_start_) FallBehind(partitions - partitions / 2, partitions / 2);
    } else if (step == ScalingStep::kEndSecond) {
      load_[1] = {};
      FallBehind(partitions);
    }
  }

  FetcherScaling scaling_;
  LeaderLoad load_{{{.is_running = true}, {}}};
  int shares_ = 0;
  uint64_t ns_per_byte_ = 1;
  bool second_can_start_ = true;
  FetcherScaling::TimePoint now_{std::chrono::hours(1)};
};

TEST_F(FetcherScalingTest, ABusyThreadGetsASecondOneAtOnce) {
  FallBehind(8);
  EXPECT_EQ(ThreadsAfter(std::chrono::milliseconds(20), 95), 2);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(60), 6), 2);
  EXPECT_EQ(shares_, 1);
}

TEST_F(FetcherScalingTest, AThreadThatWaitsForTheDiskStaysAlone) {
  FallBehind(8);
  ThreadsAfter(std::chrono::seconds(60), 8);
  EXPECT_EQ(shares_, 0);
}

TEST_F(FetcherScalingTest, OverASlowLinkTheSecondThreadStays) {
  ns_per_byte_ = 200;
  FallBehind(8);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(90), 95), 2);
  EXPECT_EQ(shares_, 1);
}

TEST_F(FetcherScalingTest, OnePartitionNeedsOneThread) {
  FallBehind(1);
  ThreadsAfter(std::chrono::seconds(60), 95);
  EXPECT_EQ(shares_, 0);
}

TEST_F(FetcherScalingTest, TheSecondThreadEndsAfterTheCatchUp) {
  FallBehind(8);
  ASSERT_EQ(ThreadsAfter(std::chrono::seconds(1), 95), 2);
  FallBehind(0);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(3), 0), 2);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(3), 0), 1);
}

TEST_F(FetcherScalingTest, PartitionsThatRestInTheBulkLaneNeedOneThread) {
  FallBehind(8);
  ASSERT_EQ(ThreadsAfter(std::chrono::seconds(1), 95), 2);
  ns_per_byte_ = 1'000'000'000;  // no records: the lanes wait in long polls
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(12), 100), 1);
  ThreadsAfter(std::chrono::hours(1), 100);
  EXPECT_EQ(shares_, 1);
}

TEST_F(FetcherScalingTest, TheSecondThreadEndsWhenBothWaitForTheDisk) {
  FallBehind(8);
  ASSERT_EQ(ThreadsAfter(std::chrono::seconds(1), 95), 2);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(7), 3), 1);
}

TEST_F(FetcherScalingTest, AThreadThatHasCaughtUpHelpsTheOther) {
  FallBehind(8);
  ASSERT_EQ(ThreadsAfter(std::chrono::seconds(10), 95), 2);
  FallBehind(0, 4);
  ThreadsAfter(std::chrono::seconds(1), 95);
  EXPECT_EQ(load_[0].partitions, 2u);
}

TEST_F(FetcherScalingTest, RepeatedBurstsStopChangingThreads) {
  for (int burst = 0; burst < 100; ++burst) {
    FallBehind(load_[1].is_running ? 4 : 8, load_[1].is_running ? 4 : 0);
    ThreadsAfter(std::chrono::seconds(2), 95);
    FallBehind(0);
    ThreadsAfter(std::chrono::seconds(15), 0);
  }
  EXPECT_EQ(shares_, 3);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(20), 0), 1);

  ThreadsAfter(std::chrono::hours(1), 0);  // makes the hold short again
  FallBehind(8);
  ASSERT_EQ(ThreadsAfter(std::chrono::seconds(2), 95), 2);
  FallBehind(0);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(7), 0), 1);
}

TEST_F(FetcherScalingTest, ARefusedThreadIsTriedOnceAMinute) {
  second_can_start_ = false;
  FallBehind(8);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(90), 95), 1);
  EXPECT_EQ(shares_, 2);
}

TEST_F(FetcherScalingTest, AConnectionFailureOfEitherThreadEndsTheSecond) {
  FallBehind(8);
  for (BulkLoad& refused : load_) {
    ASSERT_EQ(ThreadsAfter(std::chrono::seconds(10), 95), 2);
    refused.has_lost_leader = true;
    EXPECT_EQ(ThreadsAfter(std::chrono::milliseconds(1), 95), 1);
    refused.has_lost_leader = false;
    EXPECT_EQ(ThreadsAfter(std::chrono::seconds(55), 95), 1);
  }
}

TEST_F(FetcherScalingTest, ADeadThreadReturnsItsPartitionsAtOnce) {
  FallBehind(8);
  ASSERT_EQ(ThreadsAfter(std::chrono::seconds(1), 95), 2);
  load_[1].is_running = false;
  ThreadsAfter(std::chrono::milliseconds(1), 95);
  EXPECT_EQ(load_[0].partitions, 8u);
}

}  // namespace
}  // namespace slipstream
