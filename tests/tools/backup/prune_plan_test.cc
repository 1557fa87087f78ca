#include "tools/backup/prune_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "tools/backup/object_names.h"
#include "tools/backup/restore_point_order.h"

namespace slipstream {
namespace {

using std::chrono::days;
using std::chrono::hours;
using std::chrono::milliseconds;

// A backup in which each restore point has a state.
class PrunePlanTest : public testing::Test {
 protected:
  void Pass(milliseconds time) { facts_.now.value += time.count(); }
  // Takes restore points, each after a pause.
  void Run(int restore_points, milliseconds pause = days(1)) {
    for (int i = 0; i < restore_points; ++i) {
      Pass(pause);
      facts_.states.push_back(++facts_.newest_entry);
      facts_.restore_points.push_back({.time = facts_.now, .entry = facts_.newest_entry, .groups = {}});
    }
  }
  PrunePlan Prune(milliseconds keep, std::optional<milliseconds> grace = std::nullopt) {
    PrunePlan plan = PlanPrune(facts_, keep, grace);
    std::erase_if(facts_.horizons,
                  [&](const Horizon& each) { return std::ranges::count(plan.withdrawn, each.state) > 0; });
    if (plan.added) facts_.horizons.push_back(*plan.added);
    facts_.oldest_state = plan.oldest_state;
    std::erase_if(facts_.horizons, [&](const Horizon& each) { return each.state <= plan.oldest_state; });
    std::erase_if(facts_.restore_points,
                  [&](const RestorePointSummary& each) { return each.entry < plan.oldest_state; });
    return plan;
  }

  PruneFacts facts_{.restore_points = {}, .states = {}, .horizons = {}, .now = {1'800'000'000'000}};
};

TEST_F(PrunePlanTest, HalfOfTheRestorePointsGoAfterADay) {
  Run(10);
  EXPECT_EQ(Prune(days(4)).marked, 5u);
  Pass(hours(23));
  const PrunePlan early = Prune(days(4));
  EXPECT_EQ(early.deleted, 0u);
  EXPECT_FALSE(early.is_held);
  EXPECT_EQ(early.deletion_at.value, facts_.now.value + 3'600'000);
  Pass(hours(1));
  EXPECT_EQ(Prune(days(4)).deleted, 5u);
}

TEST_F(PrunePlanTest, MoreThanHalfOfThemWaitAWeek) {
  Run(30);
  for (int day = 0; day < 7; ++day, Run(1)) {
    const PrunePlan plan = Prune(days(2));
    EXPECT_EQ(plan.deleted, 0u) << day;
    EXPECT_TRUE(plan.is_held) << day;
  }
  EXPECT_EQ(Prune(days(2)).deleted, 27u);
}

TEST_F(PrunePlanTest, NewRestorePointsDoNotShortenThePromisedWeek) {
  Run(30);
  const Timestamp promised = Prune(days(13)).deletion_at;
  for (Run(1); facts_.now < promised; Run(1)) EXPECT_EQ(Prune(days(13)).deleted, 0u);
  EXPECT_GE(Prune(days(13)).deleted, 16u);
}

TEST_F(PrunePlanTest, AGraceThatIsGivenHoldsForAll) {
  Run(10);
  EXPECT_FALSE(Prune(days(1), hours(1)).is_held);
  Pass(hours(1));
  EXPECT_EQ(Prune(days(1), hours(1)).deleted, 8u);
}

TEST_F(PrunePlanTest, TwoShorterKeepsCountTogether) {
  Run(10);
  EXPECT_FALSE(Prune(days(6)).is_held);
  EXPECT_TRUE(Prune(days(2)).is_held);
  Pass(days(1));
  EXPECT_EQ(Prune(days(2)).deleted, 3u);
}

TEST_F(PrunePlanTest, AShortKeepSettlesWithoutAnAlert) {
  for (int prune = 0; prune < 20; ++prune) {
    Run(6, hours(1));
    const PrunePlan plan = Prune(hours(2));
    if (prune < 5) continue;
    EXPECT_FALSE(plan.is_held) << prune;
    EXPECT_EQ(plan.deleted, 6u) << prune;
  }
}

TEST_F(PrunePlanTest, ACorrectedMistakeDoesNotSpeedUpTheNextOne) {
  Run(10);
  Prune(days(1));
  const PrunePlan corrected = Prune(days(30));
  EXPECT_THAT(corrected.withdrawn, testing::ElementsAre(9));
  EXPECT_EQ(corrected.marked, 0u);
  Run(10);
  EXPECT_EQ(Prune(days(1)).deleted, 0u);
  EXPECT_EQ(Prune(milliseconds(-1)).withdrawn.size(), 1u);
}

TEST_F(PrunePlanTest, AClockThatWasAheadDeletesNothing) {
  Run(10);
  Run(1, days(365));
  EXPECT_TRUE(Prune(days(30)).is_held);
  Run(1, -days(364));
  const PrunePlan plan = Prune(days(30));
  EXPECT_EQ(plan.withdrawn.size(), 1u);
  EXPECT_EQ(plan.deleted + plan.marked, 0u);
  Run(40);
  EXPECT_EQ(Prune(days(30)).marked, 21u) << "the restore point in the future does not stop pruning";
}

TEST_F(PrunePlanTest, ARestorePointFromAClockThatWasBehindIsNotOld) {
  Run(10);
  Run(1, -days(365));
  EXPECT_EQ(Prune(days(30)).marked, 0u);
  Run(1, days(366));
  EXPECT_EQ(Prune(days(30), milliseconds(0)).deleted, 0u);
}

TEST_F(PrunePlanTest, AHorizonFromAClockThatWasBehindIsNotOld) {
  Run(20);
  Pass(-days(5));
  EXPECT_EQ(Prune(days(10)).marked, 4u);
  Pass(days(5));
  EXPECT_EQ(Prune(days(10)).deleted, 0u);
}

TEST_F(PrunePlanTest, AtSelectsNoRestorePointAfterTheClockPassedIt) {
  Run(2);
  const Timestamp between{facts_.now.value - 1000};
  Run(1, -days(5));
  Run(1, days(6));
  EXPECT_EQ(RestorePointAt(facts_.restore_points, between, facts_.now)->entry, 1);
  EXPECT_EQ(RestorePointAt(facts_.restore_points, facts_.restore_points[2].time, facts_.now)->entry, 3);
  EXPECT_EQ(RestorePointAt(facts_.restore_points, Timestamp{facts_.restore_points[2].time.value + 1}, facts_.now),
            nullptr);
}

// After one night with a clock that was a year ahead, all later restore points had times of the next year.
TEST(RestorePointOrder, OnlyASmallStepBackIsSmoothedOver) {
  EXPECT_EQ(TimeOfNextRestorePoint({1000}, {2000}).value, 2000);
  EXPECT_EQ(TimeOfNextRestorePoint({5000}, {2000}).value, 5001);
  EXPECT_EQ(TimeOfNextRestorePoint({3'600'000}, {2000}).value, 2000);
}

TEST(ObjectNames, OnlyTheExactFormIsOurs) {
  EXPECT_EQ(FirstEntryOfWriter("data/47-5f3a9c21/00000123"), 47);
  EXPECT_EQ(FirstEntryOfWriter("data/47-0000000a/123456789"), 47);
  for (const char* name :
       {"data/2", "data/1-raw/customers.csv", "data/01-5f3a9c21/00000123", "data/1-5F3A9C21/00000123",
        "data/1-5f3a9c2/00000123", "data/1-5f3a9c21/123", "data/1-5f3a9c21/00000123.bak",
        "data/1-5f3a9c21/old/00000123", "data/1/5f3a9c21/00000123", "log/1-5f3a9c21/00000123"})
    EXPECT_EQ(FirstEntryOfWriter(name), std::nullopt) << name;
}

}  // namespace
}  // namespace slipstream
