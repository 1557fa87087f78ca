#include "tools/backup/write/last_marks.h"

#include <gtest/gtest.h>

#include "tools/backup/write/pending_restore_points.h"
#include "tools/backup/write/sudden_losses.h"

namespace slipstream {
namespace {

RestorePoint OrdersAtMinute(int64_t minute, int64_t start, int64_t end) {
  RestorePoint restore_point{.summary = {.time = {minute * 60'000}}};
  restore_point.source.topics["orders"].partitions = 1;
  restore_point.marks[{"orders", 0}] = {.start = {start}, .end = {end}, .earlier_end = {end}};
  return restore_point;
}

TEST(LastMarksTest, ALastMarkNeverHasLessThanTheRestorePointHad) {
  SourcePartition partition({"orders", 0});
  for (const int64_t stored : {50, 100, 150}) {
    RestorePoint restore_point = OrdersAtMinute(0, 0, 100);
    partition.tail.end = {stored};
    EXPECT_EQ(HasUnmarkedRecords(partition, restore_point), stored > 100);
    AddLastMark(partition, restore_point);
    EXPECT_EQ(restore_point.marks.at(partition.name).end.value, std::max<int64_t>(stored, 100));
    EXPECT_EQ(restore_point.marks.at(partition.name).is_last(), stored >= 100);
  }
}

TEST(LastMarksTest, ARestorePointThatWaitsGetsTheLastMark) {
  const auto partition = std::make_shared<SourcePartition>(TopicPartition{"orders", 0});
  const SourcePartition newer({"orders", 0});
  partition->step = CopyStep::kGone;
  partition->tail.end = {150};
  PendingRestorePoints pending;
  pending.Add({.partitions = {{.partition = partition, .start = {0}, .end = {100}}}});
  EXPECT_FALSE(pending.AddLastMarks({&newer}, Timestamp{7}));
  EXPECT_TRUE(pending.AddLastMarks({partition.get()}, Timestamp{7}));
  const RestorePoint restore_point = pending.TakeComplete(std::chrono::steady_clock::now()).value();
  EXPECT_EQ(restore_point.summary.time, Timestamp{7});
  EXPECT_EQ(restore_point.marks.at(partition->name), (PartitionMark{.start = {0}, .end = {150}, .earlier_end = {151}}));
}

TEST(LastMarksTest, AnEarlierStartIsKeptOnlyWithoutAGap) {
  SourcePartition partition({"orders", 0});
  for (const int64_t whole_from : {0, 120}) {
    RestorePoint next = OrdersAtMinute(1, 140, 150);
    partition.whole_from = {whole_from};
    EXPECT_EQ(KeepEarlierStart(partition, OrdersAtMinute(0, 10, 100), next), whole_from == 0);
    EXPECT_EQ(next.marks.at(partition.name).start.value, whole_from == 0 ? 10 : 140);
  }
}

TEST(SuddenLossesTest, OnlyLosingMostRecordsWithinMinutesCounts) {
  const std::vector<std::pair<std::vector<RestorePoint>, std::vector<int64_t>>> cases = {
      {{OrdersAtMinute(0, 0, 900), OrdersAtMinute(1, 800, 1700), OrdersAtMinute(2, 1600, 2500)}, {}},
      {{OrdersAtMinute(0, 0, 900), OrdersAtMinute(1, 0, 100)}, {}},
      {{OrdersAtMinute(0, 0, 900), OrdersAtMinute(1440, 900, 900)}, {0}},
      {{OrdersAtMinute(0, 0, 900), OrdersAtMinute(1, 300, 900), OrdersAtMinute(2, 600, 900),
        OrdersAtMinute(3, 900, 900)},
       {0}},
      {{OrdersAtMinute(0, 0, 900), OrdersAtMinute(1, 300, 900), OrdersAtMinute(20, 300, 900),
        OrdersAtMinute(21, 600, 900)},
       {}},
      {{OrdersAtMinute(0, 0, 90), OrdersAtMinute(1, 90, 90), OrdersAtMinute(2, 90, 190), OrdersAtMinute(3, 190, 190),
        OrdersAtMinute(4, 190, 900), OrdersAtMinute(5, 900, 900)},
       {0, 4}}};
  for (const auto& [restore_points, last_good_minutes] : cases) {
    SuddenLosses losses;
    std::vector<int64_t> found;
    for (size_t i = 1; i < restore_points.size(); ++i)
      for (const SuddenLoss& loss : losses.Take(restore_points[i - 1], restore_points[i]))
        found.push_back(loss.last_restore_point.value / 60'000);
    EXPECT_EQ(found, last_good_minutes);
  }
}

}  // namespace
}  // namespace slipstream
