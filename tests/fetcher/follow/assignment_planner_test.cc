#include "fetcher/follow/assignment_planner.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

#include "log/log_manager.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class AssignmentPlannerTest : public testing::Test {
 protected:
  AssignmentPlannerTest() {
    metadata_.brokers = {{BrokerId{1}, {"one", 9092}}, {BrokerId{2}, {"two", 9092}}};
    metadata_.topics["t"].partitions[0] = {BrokerId{1}, LeaderEpoch{5}};
  }
  AssignmentPlan Plan() { return planner_.Plan(metadata_, topics_, read_replicas_, now_); }
  // What LogOpener does once the log is open.
  void Accept(const AssignmentPlan& plan) {
    for (const Assignment& assignment : plan.assignments) {
      PartitionCopy& copy = copies_.at(assignment.partition);
      copy.assigned = true;
      copy.leader = assignment.leader;
      copy.endpoint = assignment.endpoint;
    }
  }
  PartitionLeader& leader() { return metadata_.topics["t"].partitions[0]; }

  const TopicPartition partition_{"t", 0};
  TempDir dir_;
  asio::io_context io_;
  FetcherConfig config_;
  Clock::TimePoint now_;
  ClusterMetadata metadata_;
  std::unique_ptr<LogManager> logs_ = *LogManager::Open(SystemFileIo(), {.log_dirs = {dir_.path()}});
  NoticeReporter reporter_{io_, [](const FollowNotice&) {}};
  TopicSelection topics_{*TopicPatterns::Parse({"t"}), {}, {}, /*exclude_internal_topics=*/true, reporter_};
  ReadReplicas read_replicas_;
  OldCopies old_copies_{*logs_, config_, reporter_};
  PartitionCopies copies_;
  AssignmentPlanner planner_{copies_, old_copies_};
};

TEST_F(AssignmentPlannerTest, APartitionIsAssignedOnceToEachLeader) {
  AssignmentPlan plan = Plan();
  ASSERT_EQ(plan.assignments.size(), 1u);
  EXPECT_EQ(plan.assignments[0].partition, partition_);
  EXPECT_EQ(plan.assignments[0].endpoint.host, "one");
  EXPECT_TRUE(plan.found_any && plan.settled);
  Accept(plan);
  EXPECT_THAT(Plan().assignments, IsEmpty());
  leader() = {BrokerId{2}, LeaderEpoch{6}};
  plan = Plan();
  ASSERT_EQ(plan.assignments.size(), 1u);
  EXPECT_EQ(plan.assignments[0].endpoint.host, "two");
}

TEST_F(AssignmentPlannerTest, APartitionWithoutALeaderIsReportedOnce) {
  leader().leader = BrokerId{-1};
  AssignmentPlan plan = Plan();
  EXPECT_THAT(plan.assignments, IsEmpty());
  EXPECT_THAT(plan.without_leader, ElementsAre(partition_));
  EXPECT_TRUE(plan.found_any);
  EXPECT_FALSE(plan.settled);
  EXPECT_THAT(Plan().without_leader, IsEmpty());
  leader().leader = BrokerId{1};
  plan = Plan();
  EXPECT_THAT(plan.with_leader_again, ElementsAre(partition_));
  EXPECT_EQ(plan.assignments.size(), 1u);
}

TEST_F(AssignmentPlannerTest, APartitionIsFetchedFromTheReplicaThatItsLeaderNamed) {
  read_replicas_.OnNamed(partition_, BrokerId{2}, now_);
  const AssignmentPlan plan = Plan();
  ASSERT_EQ(plan.assignments.size(), 1u);
  EXPECT_EQ(plan.assignments[0].leader.leader, BrokerId{2});
  EXPECT_EQ(plan.assignments[0].endpoint.host, "two");
}

TEST_F(AssignmentPlannerTest, APartitionIsDeletedOnceThreeRefreshesMissIt) {
  Accept(Plan());
  metadata_.topics.clear();
  for (int refresh = 0; refresh < 2; ++refresh) {
    const MissingPartitions missing = planner_.FindMissing(metadata_, now_);
    EXPECT_THAT(missing.deleted, IsEmpty());
    EXPECT_FALSE(missing.settled);
    now_ += std::chrono::seconds(1);
  }
  EXPECT_THAT(planner_.FindMissing(metadata_, now_).deleted, ElementsAre(partition_));
}

TEST_F(AssignmentPlannerTest, WithoutTopicIdsALowerEpochCountsIfItLasts) {
  Accept(Plan());
  leader().leader_epoch = LeaderEpoch{0};
  for (int refresh = 0; refresh < 2; ++refresh) {
    EXPECT_THAT(Plan().assignments, IsEmpty());
    now_ += std::chrono::seconds(3);
  }
  EXPECT_EQ(Plan().assignments.size(), 1u);
}

}  // namespace
}  // namespace slipstream
