#include "tools/verify/lag_limit.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

const TopicPartition kLaggingPartition{"orders", 0};

CatchUpWait::TimePoint AfterSeconds(int seconds) { return CatchUpWait::TimePoint(std::chrono::seconds(seconds)); }
void IgnoreLagWarning(absl::string_view) {}

TEST(CatchUpWait, EachStepOfTheCopyGivesAnotherThirtySeconds) {
  LagLimit limit(std::nullopt, /*may_wait=*/true, IgnoreLagWarning);
  CatchUpWait wait(limit, kLaggingPartition);
  for (int step = 0; step < 10; ++step) {
    EXPECT_TRUE(wait.NextPause(Offset{step}, AfterSeconds(100 * step)));
    EXPECT_TRUE(wait.NextPause(Offset{step}, AfterSeconds(100 * step + 29)));
  }
  EXPECT_FALSE(wait.has_stalled());
  EXPECT_FALSE(wait.NextPause(Offset{9}, AfterSeconds(930)));
  EXPECT_TRUE(wait.has_stalled());

  CatchUpWait next(limit, kLaggingPartition);
  EXPECT_FALSE(next.NextPause(Offset{0}, AfterSeconds(930))) << "one stalled partition decides the exit code";
  EXPECT_FALSE(next.has_stalled());
}

TEST(LagLimit, MaxLagDecidesWithoutAWait) {
  const LagLimit limit(5, /*may_wait=*/true, IgnoreLagWarning);
  EXPECT_FALSE(limit.waits());
  EXPECT_TRUE(limit.Allows(5));
  EXPECT_FALSE(limit.Allows(6));
}

}  // namespace
}  // namespace slipstream
