#include "tools/verify/ahead/fetch_plan.h"

#include <gtest/gtest.h>

#include <vector>

namespace slipstream {
namespace {

constexpr BrokerId kFirstLeader{1}, kSecondLeader{2};
constexpr int32_t kPlannedResponseBytes = 1 << 20;

// Offsets have 100 bytes, so a response holds about 10,000.
class FetchPlanTest : public ::testing::Test {
 protected:
  std::vector<PlannedFetch> Plan(size_t connections, int64_t free_responses = 100) {
    return plan_.Plan({.free_connections = {{kFirstLeader, connections}},
                       .response_bytes = kPlannedResponseBytes,
                       .free_bytes = free_responses * kPlannedResponseBytes});
  }
  void AddPartition(size_t partition, int64_t end, BrokerId leader = kFirstLeader) {
    plan_.SetRange(partition, leader, Offset{0}, Offset{end});
  }
  void Receive(const PlannedFetch::Part& part, Offset next) {
    plan_.Add(part.partition, {.exchange = nullptr, .from = part.from, .next = next}, {});
  }

  FetchPlan plan_;
};

TEST_F(FetchPlanTest, SmallPartitionsShareOneRequestPerLeader) {
  for (size_t i = 0; i < 1000; ++i) AddPartition(i, 10, i % 2 == 0 ? kFirstLeader : kSecondLeader);
  const std::vector<PlannedFetch> fetches = Plan(4);
  ASSERT_EQ(fetches.size(), 2U);
  for (const PlannedFetch& fetch : fetches) {
    EXPECT_EQ(fetch.parts.size(), 500U);
    EXPECT_EQ(fetch.bytes_max, kPlannedResponseBytes);
  }
  EXPECT_TRUE(Plan(4).empty());
}

TEST_F(FetchPlanTest, ALargePartitionTakesAllConnectionsAndMemory) {
  AddPartition(0, 10'000'000);
  AddPartition(1, 10, kSecondLeader);
  const std::vector<PlannedFetch> fetches = Plan(3);
  ASSERT_EQ(fetches.size(), 3U);
  for (size_t i = 0; i < fetches.size(); ++i) {
    ASSERT_EQ(fetches[i].parts.size(), 1U);
    EXPECT_EQ(fetches[i].parts[0].partition, 0U);
    EXPECT_EQ(fetches[i].parts[0].from.value, static_cast<int64_t>(i) * fetches[1].parts[0].from.value);
  }
}

TEST_F(FetchPlanTest, TheGapAfterAShortResponseComesFirst) {
  AddPartition(0, 1'000'000);
  const std::vector<PlannedFetch> fetches = Plan(2);
  Receive(fetches.at(0).parts[0], Offset{9000});
  const PlannedFetch gap = Plan(1).at(0);
  EXPECT_EQ(gap.parts[0].from, Offset{9000});
  EXPECT_LT(gap.bytes_max, kPlannedResponseBytes / 4);
}

TEST_F(FetchPlanTest, AnOverlappingStretchIsFoundFromItsMiddle) {
  AddPartition(0, 1'000'000);
  const std::vector<PlannedFetch> fetches = Plan(2);
  const Offset second = fetches.at(1).parts[0].from;
  Receive(fetches[0].parts[0], second + 50);
  plan_.MoveTo(second + 50);
  EXPECT_EQ(plan_.Find(), nullptr);
  Receive(fetches[1].parts[0], second + 9000);
  ASSERT_NE(plan_.Find(), nullptr);
  EXPECT_EQ(plan_.Find()->from, second);
}

TEST_F(FetchPlanTest, WithoutMemoryOnlyTheAwaitedStretchIsFetched) {
  AddPartition(0, 1'000'000);
  EXPECT_EQ(Plan(8, /*free_responses=*/0).size(), 1U);
  EXPECT_EQ(Plan(8, /*free_responses=*/0).size(), 0U);
  EXPECT_EQ(Plan(8, /*free_responses=*/2).size(), 2U);
}

TEST_F(FetchPlanTest, ASuspendedPartitionWaitsForResume) {
  AddPartition(0, 10);
  plan_.Retract(Plan(1).at(0).parts[0]);
  plan_.Suspend(Plan(1).at(0).parts[0]);
  EXPECT_FALSE(plan_.IsComing());
  EXPECT_TRUE(Plan(1).empty());
  plan_.Resume(0, kSecondLeader);
  EXPECT_EQ(Plan(1).at(0).leader, kSecondLeader);
}

TEST_F(FetchPlanTest, AfterASkippedStartLargePartitionsWait) {
  AddPartition(0, 1'000'000);
  AddPartition(1, 1'000'000);
  AddPartition(2, 10);
  plan_.MoveTo(Offset{999'990});
  const std::vector<PlannedFetch> fetches = Plan(8);
  ASSERT_EQ(fetches.size(), 1U);
  ASSERT_EQ(fetches[0].parts.size(), 2U);
  EXPECT_EQ(fetches[0].parts[1].partition, 2U);
}

}  // namespace
}  // namespace slipstream
