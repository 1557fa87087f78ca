#include "tools/kraft/disks/replica_directories.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <utility>

namespace slipstream {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr BrokerId kHere{3}, kElsewhere{1}, kNobody{-1};
constexpr Uuid kTopicId{1, 1};
constexpr Uuid kDirA{7, 1}, kDirB{7, 2}, kMissingDir{7, 3}, kMigratingDir{0, 0}, kUnassignedDir{0, 1}, kLostDir{0, 2},
    kNoDir{};

AssignedPartition Replica(std::optional<Uuid> directory, std::vector<BrokerId> isr, BrokerId leader,
                          std::vector<BrokerId> replicas = {kElsewhere, kHere}) {
  return {.partition = {"orders", 0},
          .topic_id = kTopicId,
          .replicas = std::move(replicas),
          .isr = std::move(isr),
          .leader = leader,
          .leader_epoch = LeaderEpoch{0},
          .partition_epoch = 0,
          .directory = directory};
}

// Returns what the controller is told of one replica; nullopt: nothing.
std::optional<Uuid> Told(const AssignedPartition& replica, const Uuid& log_dir, bool is_fenced = false,
                         const LostLogDirs& lost = {}) {
  ReplicaDirectories directories(kHere, {kDirA, kDirB}, lost);
  directories.Look(replica, log_dir, is_fenced);
  const AssignReplicasToDirsRequest request = directories.NextRequest();
  EXPECT_EQ(directories.empty(), request.directories.empty());
  return request.directories.empty() ? std::nullopt : std::optional(request.directories.front().id);
}

TEST(ReplicaDirectories, TellsWhereAReplicaInTheIsrIs) {
  EXPECT_EQ(Told(Replica(kUnassignedDir, {kElsewhere, kHere}, kElsewhere), kDirA), kDirA);
  EXPECT_EQ(Told(Replica(kMigratingDir, {kHere}, kHere), kDirB), kDirB);
  EXPECT_EQ(Told(Replica(kDirB, {kElsewhere, kHere}, kElsewhere), kDirA), kDirA) << "it was moved";
  EXPECT_EQ(Told(Replica(kDirA, {kElsewhere, kHere}, kElsewhere), kDirA), std::nullopt) << "the controller knows it";
  EXPECT_EQ(Told(Replica(kUnassignedDir, {kElsewhere}, kElsewhere), kDirA), std::nullopt) << "it is not in the ISR yet";
  EXPECT_EQ(Told(Replica(kUnassignedDir, {kElsewhere, kHere}, kElsewhere), kNoDir), std::nullopt) << "it has no log";
  EXPECT_EQ(Told(Replica(std::nullopt, {kElsewhere, kHere}, kElsewhere), kDirA), std::nullopt)
      << "metadata.version is old";
}

// Were the controller told of the new log dir at once, it could elect the empty log.
TEST(ReplicaDirectories, TellsOfTheNewLogDirOnlyOnceALeaderHasLetTheReplicaIn) {
  for (const Uuid& gone : {kMissingDir, kLostDir}) {
    EXPECT_EQ(Told(Replica(gone, {kElsewhere}, kElsewhere), kDirA), std::nullopt);
    EXPECT_EQ(Told(Replica(gone, {kHere}, kNobody), kDirA), std::nullopt);
    EXPECT_EQ(Told(Replica(gone, {}, kNobody), kDirA), std::nullopt);
    EXPECT_EQ(Told(Replica(gone, {kElsewhere, kHere}, kElsewhere), kDirA), kDirA);
  }
}

TEST(ReplicaDirectories, TellsOfTheNewLogDirEvenIfTheLeaderDiesMeanwhile) {
  ReplicaDirectories directories(kHere, {kDirA, kDirB});
  directories.Look(Replica(kMissingDir, {kElsewhere, kHere}, kElsewhere), kDirA, false);
  directories.Look(Replica(kMissingDir, {kHere}, kNobody), kDirA, false);
  ASSERT_THAT(directories.NextRequest().directories, SizeIs(1));
  EXPECT_EQ(directories.NextRequest().directories[0].id, kDirA);
  directories.Look(Replica(kMissingDir, {kElsewhere}, kElsewhere), kDirA, false);
  EXPECT_TRUE(directories.empty()) << "out of the ISR again";
}

TEST(ReplicaDirectories, AReplicaLeavesTheIsrThatItWasInForALostLog) {
  EXPECT_EQ(Told(Replica(kMissingDir, {kElsewhere, kHere}, kElsewhere), kDirA, /*is_fenced=*/true), kMissingDir);
  EXPECT_EQ(Told(Replica(kMissingDir, {kElsewhere, kHere}, kHere), kDirA, /*is_fenced=*/true), kMissingDir);
  EXPECT_EQ(Told(Replica(kMissingDir, {kElsewhere}, kElsewhere), kDirA, /*is_fenced=*/true), std::nullopt);
}

TEST(ReplicaDirectories, TheOnlyReplicaBeginsAgainOnceItsDiskIsGivenUp) {
  for (const bool is_fenced : {true, false}) {
    const AssignedPartition only = Replica(kMissingDir, {kHere}, kNobody, {kHere});
    EXPECT_EQ(Told(only, kDirA, is_fenced), std::nullopt);
    EXPECT_EQ(Told(only, kDirA, is_fenced, {.ids = {kLostDir}}), std::nullopt);
    EXPECT_EQ(Told(only, kDirA, is_fenced, {.ids = {kMissingDir}}), kDirA);
    EXPECT_EQ(Told(only, kDirA, is_fenced, {.all = true}), kDirA);
  }
}

TEST(ReplicaDirectories, AReplicaThatLeavesTheIsrIsNotLost) {
  ReplicaDirectories directories(kHere, {kDirA, kDirB});
  directories.LeaveIsr(Replica(kDirB, {kElsewhere, kHere}, kHere), kDirB);
  const Uuid named = directories.NextRequest().directories.at(0).id;
  EXPECT_THAT(named, testing::Not(testing::AnyOf(kDirA, kDirB)));
  const AssignedPartition outside = Replica(named, {kElsewhere}, kElsewhere);
  EXPECT_FALSE(directories.IsLost(outside));
  EXPECT_EQ(Told(outside, kDirB), kDirB) << "also by the next run";
  EXPECT_TRUE(ReplicaDirectories(kHere, {kDirA}).IsLost(outside)) << "unless that disk is missing then";
}

TEST(ReplicaDirectories, TellsOfManyReplicasInBatchesUntilTheControllerHasTakenThem) {
  constexpr int32_t kReplicas = 4'500;
  ReplicaDirectories directories(kHere, {kDirA, kDirB});
  AssignedPartition replica = Replica(kUnassignedDir, {kElsewhere, kHere}, kElsewhere);
  for (int32_t i = 0; i < kReplicas; ++i) {
    replica.topic_id = Uuid{1, static_cast<uint64_t>(i % 2)};
    replica.partition.partition = i;
    directories.Look(replica, i < kReplicas / 2 ? kDirA : kDirB, false);
  }
  EXPECT_EQ(directories.NextRequest(), directories.NextRequest()) << "not taken yet";
  std::set<int32_t> told;
  int requests = 0;
  for (; !directories.empty(); ++requests) {
    const AssignReplicasToDirsRequest request = directories.NextRequest();
    EXPECT_EQ(request.broker_id, kHere);
    for (const AssignedDir& directory : request.directories)
      for (const TopicInDir& topic : directory.topics)
        for (const ReplicaInDir& one : topic.partitions) {
          EXPECT_EQ(topic.topic_id.low, static_cast<uint64_t>(one.partition_index % 2));
          EXPECT_EQ(directory.id, one.partition_index < kReplicas / 2 ? kDirA : kDirB);
          EXPECT_TRUE(told.insert(one.partition_index).second);
        }
    directories.OnTold(request);
  }
  EXPECT_EQ(requests, 3);
  EXPECT_THAT(told, SizeIs(kReplicas));
}

TEST(ReplicaDirectories, WhatChangesDuringARequestIsToldNext) {
  ReplicaDirectories directories(kHere, {kDirA, kDirB});
  const AssignedPartition replica = Replica(kUnassignedDir, {kElsewhere, kHere}, kElsewhere);
  directories.Look(replica, kDirA, false);
  const AssignReplicasToDirsRequest request = directories.NextRequest();
  directories.Look(replica, kDirB, false);
  directories.OnTold(request);
  ASSERT_THAT(directories.NextRequest().directories, SizeIs(1));
  EXPECT_EQ(directories.NextRequest().directories[0].id, kDirB);
  directories.Look(Replica(kDirB, {kElsewhere, kHere}, kElsewhere), kDirB, false);
  EXPECT_THAT(directories.NextRequest().directories, IsEmpty());
}

}  // namespace
}  // namespace slipstream
