#include "session/client/link_width.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <utility>

namespace slipstream {
namespace {

class LinkWidthTest : public ::testing::Test {
 protected:
  // Copies at most `offered` bytes per second over the network. Returns the connections at the end.
  size_t After(std::chrono::milliseconds duration, double offered = 1e12) {
    for (const auto end = now_ + duration; now_ < end;) {
      const size_t before = width_.connections(), used = std::min(before, partitions_);
      const double capacity = std::min(bandwidth_, per_connection_ * static_cast<double>(used));
      const bool is_behind = offered > capacity;
      const std::chrono::duration<double> step = LinkWidth::kStepPause;
      now_ += LinkWidth::kStepPause;
      width_.Decide({.round_trip = round_trip_,
                     .brokers = brokers_,
                     .partitions = is_behind || is_held_back_ ? partitions_ : 0,
                     .bytes = static_cast<uint64_t>(std::min(offered, capacity) * step.count()),
                     .waited = LinkWidth::kStepPause * static_cast<int64_t>(is_behind ? used : 0),
                     .is_refused = before > accepted_,
                     .trial_rate_min = trial_rate_min_,
                     .is_sending = is_sending_},
                    now_);
      EXPECT_LE(width_.connections(), before + LinkWidth::kStepConnections);
      changes_ += width_.connections() == before ? 0 : 1;
    }
    return width_.connections();
  }

  LinkWidth width_;
  std::chrono::nanoseconds round_trip_ = std::chrono::milliseconds(80);
  double per_connection_ = 5e6, bandwidth_ = 1e12, trial_rate_min_ = 0;
  size_t partitions_ = 100, brokers_ = 1, accepted_ = 1000;
  bool is_held_back_ = false, is_sending_ = false;
  int changes_ = 0;
  LinkWidth::TimePoint now_{std::chrono::hours(1)};
};

TEST_F(LinkWidthTest, ALongLinkGetsConnectionsUpToTheBound) {
  EXPECT_EQ(After(std::chrono::seconds(3)), LinkWidth::kConnectionsMax);
  EXPECT_EQ(After(std::chrono::minutes(5)), LinkWidth::kConnectionsMax);
}

TEST_F(LinkWidthTest, AShortLinkGetsNone) {
  round_trip_ = std::chrono::milliseconds(1);
  EXPECT_EQ(After(std::chrono::minutes(1)), 1u);
}

TEST_F(LinkWidthTest, APartitionUsesOneConnection) {
  partitions_ = 6;
  EXPECT_EQ(After(std::chrono::minutes(1)), 6u);
}

TEST_F(LinkWidthTest, BrokersShareTheBound) {
  brokers_ = 3;
  EXPECT_EQ(After(std::chrono::minutes(1)), 8u);
  EXPECT_EQ(LinkWidth::ConnectionsMax(100), 4u);
}

TEST_F(LinkWidthTest, ASenderGetsFourTimesTheConnections) {
  is_sending_ = true;
  per_connection_ = 1.5e6;
  EXPECT_EQ(After(std::chrono::seconds(12)), 64u);
  EXPECT_EQ(After(std::chrono::minutes(5)), 64u);
  EXPECT_EQ(LinkWidth::SendingConnectionsMax(3), 32u);
  EXPECT_EQ(LinkWidth::SendingConnectionsMax(100), 4u);
}

TEST_F(LinkWidthTest, ConnectionsThatStillOpenDoNotPauseTheWidening) {
  std::deque<size_t> widths(4, 1);  // a connection carries its first bytes after four steps
  for (int step = 0; step < 40; ++step) {
    widths.push_back(width_.Decide({.round_trip = round_trip_,
                                    .partitions = partitions_,
                                    .bytes = 1'000'000 * widths.front(),
                                    .waited = LinkWidth::kStepPause * static_cast<int64_t>(widths.front()),
                                    .is_sending = true},
                                   now_ += LinkWidth::kStepPause));
    widths.pop_front();
  }
  EXPECT_EQ(width_.connections(), 64u);
}

TEST_F(LinkWidthTest, AThinLinkIsNotSplitUntilRequestsTimeOut) {
  bandwidth_ = 800e3;
  EXPECT_EQ(After(std::chrono::minutes(1)), 3u);
}

TEST_F(LinkWidthTest, UnderPacketLossTrialsAddConnections) {
  per_connection_ = 150e3;
  EXPECT_EQ(After(std::chrono::minutes(1)), 1u);
  EXPECT_EQ(width_.FitResponse(4 << 20), 512 << 10);
  trial_rate_min_ = 40e3;
  EXPECT_EQ(After(std::chrono::seconds(30)), LinkWidth::kConnectionsMax);
  changes_ = 0;
  After(std::chrono::minutes(10));
  EXPECT_EQ(changes_, 0);
}

TEST_F(LinkWidthTest, OnAThinLinkTrialsFailAndBecomeRare) {
  bandwidth_ = 200e3;
  trial_rate_min_ = 40e3;
  EXPECT_EQ(After(std::chrono::seconds(15)), 1u);
  EXPECT_EQ(changes_, 2);
  After(std::chrono::hours(1));
  EXPECT_LE(changes_, 20);
}

TEST_F(LinkWidthTest, NoTrialSlowsConnectionsUntilRequestsTimeOut) {
  bandwidth_ = 70e3;
  trial_rate_min_ = 40e3;
  After(std::chrono::minutes(10));
  EXPECT_EQ(changes_, 0);
}

TEST_F(LinkWidthTest, AFastConnectionKeepsLargeResponses) {
  After(std::chrono::seconds(10));
  EXPECT_EQ(width_.FitResponse(32 << 20), 32 << 20);
}

TEST_F(LinkWidthTest, ASlowStartIsNoThinLink) {
  width_.Decide({.round_trip = round_trip_, .partitions = 8, .bytes = 1 << 20, .waited = 11 * round_trip_}, now_);
  for (int step = 1; step <= 3; ++step)
    width_.Decide({.round_trip = round_trip_, .partitions = 8}, now_ + step * LinkWidth::kStepPause);
  EXPECT_EQ(width_.connections(), 8u);
}

TEST_F(LinkWidthTest, ACopyThatWaitsForSomethingElseGetsNone) {
  is_held_back_ = true;
  EXPECT_EQ(After(std::chrono::minutes(1), 2e6), 1u);
}

TEST_F(LinkWidthTest, ConnectionsGoAfterTheCatchUp) {
  After(std::chrono::seconds(10));
  EXPECT_EQ(After(std::chrono::seconds(5), 0), LinkWidth::kConnectionsMax);
  EXPECT_EQ(After(std::chrono::seconds(15), 0), 1u);
}

TEST_F(LinkWidthTest, ASteadyStreamKeepsWhatItNeeds) {
  After(std::chrono::seconds(10));
  EXPECT_EQ(After(std::chrono::seconds(15), 14e6), 6u);
  changes_ = 0;
  After(std::chrono::minutes(10), 14e6);
  EXPECT_EQ(changes_, 0);
}

TEST_F(LinkWidthTest, ARefusedConnectionIsTriedOnceAMinute) {
  accepted_ = 6;
  EXPECT_EQ(After(std::chrono::seconds(10)), 5u);
  changes_ = 0;
  After(std::chrono::seconds(45));
  EXPECT_EQ(changes_, 0);
  accepted_ = 1000;
  EXPECT_EQ(After(std::chrono::seconds(10)), LinkWidth::kConnectionsMax);
}

std::vector<size_t> CountsAfter(const std::vector<ConnectionLoad>& loads, size_t width) {
  std::vector<size_t> counts;
  for (const ConnectionLoad& load : loads) counts.push_back(load.partitions);
  for (const auto& [from, to] : PlanTransfers(loads, width)) {
    EXPECT_LE(counts[from], loads[from].partitions) << "it has taken one";
    EXPECT_GE(counts[to], loads[to].partitions) << "it has given one";
    --counts[from];
    ++counts[to];
  }
  return counts;
}

TEST(PlanTransfers, EvensOutTheOpenConnections) {
  EXPECT_THAT(CountsAfter({{8}, {0}, {0}}, 3), testing::UnorderedElementsAre(3, 3, 2));
  EXPECT_THAT(CountsAfter({{8}, {0, false}, {0}}, 3), testing::ElementsAre(4, 0, 4));
  EXPECT_THAT(CountsAfter({{2}, {1}, {2}}, 3), testing::ElementsAre(2, 1, 2));
  EXPECT_THAT(CountsAfter({}, 1), testing::IsEmpty());
}

TEST(PlanTransfers, EmptiesConnectionsBeyondTheWidth) {
  EXPECT_THAT(CountsAfter({{4}, {0}, {3}, {1}}, 2), testing::ElementsAre(4, 4, 0, 0));
  EXPECT_THAT(CountsAfter({{0, false}, {5}}, 1), testing::ElementsAre(5, 0));
}

}  // namespace
}  // namespace slipstream
