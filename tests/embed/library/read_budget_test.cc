// When a ReadAll ends, which partitions it looks at again, and what each may return.
#include "embed/replicas/read_budget.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "embed/replicas/changed_partitions.h"

namespace slipstream {
namespace {

TEST(ReadBudgetTest, PartitionsAreServedInOrder) {
  struct Case {
    size_t bytes_max;
    std::vector<size_t> available;  // each partition's own limit is 100
    std::vector<ReadBudget::Share> shares;
  };
  const std::vector<Case> cases = {
      {500, {0, 70, 80}, {{}, {70, true}, {80}}},
      {100, {70, 80, 90}, {{70, true}, {30}, {}}},
      {500, {200, 200, 90}, {{200, true}, {}, {90}}},
      {0, {0, 70, 80}, {{}, {1, true}, {}}},
  };
  for (const Case& test : cases) {
    ReadBudget budget(std::vector<Replicas::ReadRequest>(3, {.bytes_max = 100}), {.bytes_max = test.bytes_max});
    for (const size_t place : {2, 1, 0}) budget.SetAvailable(place, test.available[place]);
    ASSERT_TRUE(budget.TryToDivide());
    EXPECT_THAT(test.shares, testing::ElementsAre(budget.ShareOf(0), budget.ShareOf(1), budget.ShareOf(2)));
  }
}

TEST(ReadBudgetTest, TheLastMeasurementsCountForTheMinimum) {
  ReadBudget budget({{}, {}}, {.bytes_min = 100});
  budget.SetAvailable(0, 40);
  budget.SetAvailable(1, 40);
  budget.SetAvailable(1, 59);
  EXPECT_FALSE(budget.TryToDivide());
  budget.SetAvailable(1, 60);
  EXPECT_TRUE(budget.TryToDivide());
  EXPECT_FALSE(budget.TryToDivide());
}

TEST(ReadBudgetTest, EachPartitionIsMeasuredEvenAfterTheWait) {
  ReadBudget budget({{}, {}}, {});
  budget.SetAvailable(1, 0);
  budget.EndWait();
  EXPECT_FALSE(budget.TryToDivide());
  budget.SetAvailable(0, 0);
  EXPECT_TRUE(budget.TryToDivide());
}

TEST(ChangedPartitionsTest, AWakeUpNamesNoIdlePartition) {
  std::vector<PartitionWatchers> partitions(4);
  bool is_woken = false;
  ChangedPartitions changed(partitions.size(), [&] { is_woken = true; });
  for (const size_t i : changed.Take()) changed.Watch(i, partitions[i]);

  partitions[0].Notify({.appended_bytes = 70});
  EXPECT_FALSE(is_woken);
  partitions[2].Notify({.committed = true});
  partitions[2].Notify({.committed = true});
  partitions[3].Notify({.altered = true});
  EXPECT_TRUE(is_woken);
  EXPECT_THAT(changed.Take(), testing::ElementsAre(2, 3));
  EXPECT_TRUE(changed.empty());
}

}  // namespace
}  // namespace slipstream
