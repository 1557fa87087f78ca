#include "fetcher/threads/fetcher_scaling.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

class FetcherScalingTest : public ::testing::Test {
 protected:
  // Lets this many partitions catch up. Each thread fetches for `percent` of its time.
  int32_t ThreadsAfter(std::chrono::milliseconds duration, size_t partitions, int percent) {
    for (const auto end = now_ + duration; now_ < end;) {
      const std::chrono::nanoseconds pause = scaling_.pause();
      now_ += pause;
      load_.partitions_max = partitions;
      load_.lanes = std::min(partitions, static_cast<size_t>(threads_));
      if (partitions > 0) load_.bytes += static_cast<uint64_t>(pause.count()) / ns_per_byte_;
      load_.fetching += pause * percent / 100 * static_cast<int64_t>(load_.lanes);
      threads_ = scaling_.ChooseThreadCount(load_, now_);
    }
    return threads_;
  }

  FetcherScaling scaling_;
  BulkLoad load_;
  int32_t threads_ = 1;
  uint64_t ns_per_byte_ = 1;
  FetcherScaling::TimePoint now_{std::chrono::hours(1)};
};

TEST_F(FetcherScalingTest, ABusyThreadGetsASecondOneAtOnce) {
  EXPECT_EQ(ThreadsAfter(std::chrono::milliseconds(40), 8, 95), 2);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(60), 8, 40), 2);
}

TEST_F(FetcherScalingTest, AThreadThatWaitsForTheDiskStaysAlone) {
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(60), 8, 20), 1);
}

TEST_F(FetcherScalingTest, OverASlowLinkTheSecondThreadStays) {
  ns_per_byte_ = 1000;
  ASSERT_EQ(ThreadsAfter(std::chrono::seconds(30), 8, 95), 2);
  for (int second = 0; second < 60; ++second) EXPECT_EQ(ThreadsAfter(std::chrono::seconds(1), 8, 95), 2);
}

TEST_F(FetcherScalingTest, OnePartitionNeedsOneThread) { EXPECT_EQ(ThreadsAfter(std::chrono::seconds(60), 1, 95), 1); }

TEST_F(FetcherScalingTest, TheSecondThreadEndsWhenItDoesNotHelp) {
  ASSERT_EQ(ThreadsAfter(std::chrono::seconds(1), 8, 95), 2);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(3), 0, 0), 2);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(3), 0, 0), 1);
  ASSERT_EQ(ThreadsAfter(std::chrono::seconds(1), 8, 95), 2);
  EXPECT_EQ(ThreadsAfter(std::chrono::seconds(7), 8, 10), 1);
}

}  // namespace
}  // namespace slipstream
