#include "broker/partition/in_sync_replicas.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using std::chrono::seconds;
using ::testing::ElementsAre;

constexpr BrokerId k1{1}, k2{2}, k3{3};

class InSyncReplicasTest : public ::testing::Test {
 protected:
  InSyncReplicasTest() { replicas_.Lead({{k1, k2, k3}, {k1, k2}, 4}, Offset{100}, true, now_); }
  void Fetch(BrokerId replica, int64_t offset) { replicas_.OnFetch(replica, Offset{offset}, end_, now_); }
  int64_t HighWatermark(int64_t present = 0, int32_t min_isr = 1) {
    return replicas_
        .HighWatermark(Offset{present}, end_, min_isr, now_, [this](BrokerId broker) { return broker != dead_; })
        .value;
  }

  InSyncReplicas::TimePoint now_{seconds(1000)};
  Offset end_{100};
  InSyncReplicas replicas_{k1, seconds(10)};
  BrokerId dead_;
};

TEST_F(InSyncReplicasTest, AloneItHasEverything) {
  const InSyncReplicas alone(k1);
  EXPECT_EQ(alone.HighWatermark(Offset{3}, Offset{7}, 1, now_, [](BrokerId) { return false; }), Offset{7});
  EXPECT_TRUE(alone.HasEnough(2)) << "there cannot be more";
}

// HW-01, HW-05
TEST_F(InSyncReplicasTest, TheHighWatermarkWaitsForTheSlowestInSync) {
  EXPECT_EQ(HighWatermark(50), 50) << "broker 2 has not fetched yet";
  Fetch(k2, 80);
  EXPECT_EQ(HighWatermark(50), 80);
  EXPECT_EQ(HighWatermark(90), 90) << "it never falls";
  Fetch(k2, 100);
  EXPECT_EQ(HighWatermark(50), 100) << "broker 3 is not in sync";
}

// Otherwise producers with acks=all wait for replica.lag.time.max.ms after a broker dies.
TEST_F(InSyncReplicasTest, TheHighWatermarkDoesNotWaitForADeadFollower) {
  Fetch(k2, 100);
  end_ = Offset{110};
  EXPECT_EQ(HighWatermark(100), 100);
  replicas_.Lead({{k1, k2, k3}, {k1}, 5}, end_, /*new_epoch=*/false, now_);
  EXPECT_EQ(HighWatermark(100), 110);
  Fetch(k2, 110);
  end_ = Offset{120};
  EXPECT_EQ(HighWatermark(110), 110) << "it is back, and about to join";
  dead_ = k2;
  EXPECT_EQ(HighWatermark(110), 120) << "its last fetches came while it was stopping";
}

// HW-06, KIP-966: under the minimum, nothing new is shown to consumers.
TEST_F(InSyncReplicasTest, Pf06_UnderMinIsrTheHighWatermarkStays) {
  Fetch(k2, 100);
  EXPECT_EQ(HighWatermark(50, 3), 50);
  EXPECT_EQ(HighWatermark(50, 2), 100);
}

TEST_F(InSyncReplicasTest, ARoundNeedsEachReplicaThatCouldLead) {
  const uint64_t first = replicas_.BeginRound(), second = replicas_.BeginRound();
  replicas_.OnRoundAnswered(k2, first);
  EXPECT_TRUE(replicas_.IsProven(first, 2));
  EXPECT_FALSE(replicas_.IsProven(first, 3)) << "the controller may elect broker 3";
  EXPECT_FALSE(replicas_.IsProven(second, 2));

  replicas_.OnRoundAnswered(k2, second);
  Fetch(k3, 100);
  ASSERT_TRUE(replicas_.Expand(k3, Offset{100}, end_));
  EXPECT_FALSE(replicas_.IsProven(second, 2)) << "the controller may have accepted broker 3";
  replicas_.OnRoundAnswered(k3, second);
  EXPECT_TRUE(replicas_.IsProven(second, 2));
}

TEST_F(InSyncReplicasTest, FollowersThatHaveGoneLeaveAsFarAsTheMinimumAllows) {
  const auto all = [](BrokerId) { return true; };
  replicas_.OnDecided(ReplicaSet{{k1, k2, k3}, {k1, k2, k3}, 5});
  EXPECT_FALSE(replicas_.Drop(all, 1)) << "none has fetched in this leader epoch";
  Fetch(k2, 100);
  Fetch(k3, 100);
  EXPECT_FALSE(replicas_.Drop([](BrokerId) { return false; }, 1));
  EXPECT_FALSE(replicas_.Drop(all, 3));
  EXPECT_EQ(replicas_.Drop(all, 2), (IsrChange{{k1, k3}, 5}));
  EXPECT_FALSE(replicas_.Drop(all, 1)) << "a proposal is pending";
}

TEST_F(InSyncReplicasTest, AloneItLetsNobodyElseLead) {
  Fetch(k2, 100);
  replicas_.StayAlone(true);
  const std::optional<IsrChange> alone = replicas_.Shrink(end_, now_);
  ASSERT_TRUE(alone) << "although broker 2 has everything";
  EXPECT_THAT(alone->isr, ElementsAre(k1));
  replicas_.OnDecided(ReplicaSet{{k1, k2, k3}, {k1}, 5});
  Fetch(k3, 100);
  EXPECT_FALSE(replicas_.Expand(k3, Offset{100}, end_));
  Fetch(k3, 60);
  EXPECT_EQ(HighWatermark(50, 2), 100) << "it waits for nobody";
  replicas_.StayAlone(false);
  const auto all_live = [](BrokerId) { return true; };
  EXPECT_THAT(replicas_.ExpandToAll(Offset{100}, end_, all_live)->isr, ElementsAre(k1, k2)) << "broker 3 lacks records";
}

TEST_F(InSyncReplicasTest, AllLiveFollowersWithEverythingJoinAtOnce) {
  replicas_.OnDecided(ReplicaSet{{k1, k2, k3}, {k1}, 5});
  Fetch(k2, 100);
  Fetch(k3, 100);
  EXPECT_FALSE(replicas_.ExpandToAll(Offset{100}, end_, [](BrokerId) { return false; }));
  const std::optional<IsrChange> larger =
      replicas_.ExpandToAll(Offset{100}, end_, [](BrokerId replica) { return replica == k3; });
  ASSERT_TRUE(larger);
  EXPECT_THAT(larger->isr, ElementsAre(k1, k3));
}

TEST_F(InSyncReplicasTest, AFollowerThatRestartedJoinsOnlyOnceItHasFetched) {
  const auto all_live = [](BrokerId) { return true; };
  replicas_.OnDecided(ReplicaSet{{k1, k2}, {k1}, 5});
  Fetch(k2, 100);
  replicas_.OnRestarted(k2);
  EXPECT_FALSE(replicas_.ExpandToAll(Offset{100}, end_, all_live)) << "it may have lost records with its power";
  Fetch(k2, 100);
  EXPECT_TRUE(replicas_.ExpandToAll(Offset{100}, end_, all_live));
}

TEST_F(InSyncReplicasTest, TheShortestLogInSyncIsKnownFromItsFetches) {
  EXPECT_EQ(replicas_.LowestLogEnd(), Offset{-1}) << "broker 2 has not fetched yet";
  Fetch(k2, 80);
  Fetch(k3, 10);
  EXPECT_EQ(replicas_.LowestLogEnd(), Offset{80}) << "broker 3 is not in sync";
}

// HW-10, HW-15, HW-16
TEST_F(InSyncReplicasTest, AFollowerJoinsWhenItHasTheHighWatermarkAndTheEpochsStart) {
  end_ = Offset{150};
  Fetch(k3, 99);
  EXPECT_FALSE(replicas_.Expand(k3, Offset{90}, end_)) << "below the start of the leader's epoch";
  Fetch(k3, 120);
  EXPECT_FALSE(replicas_.Expand(k3, Offset{130}, end_));
  const std::optional<IsrChange> joins = replicas_.Expand(k3, Offset{110}, end_);
  ASSERT_TRUE(joins);
  EXPECT_THAT(joins->isr, ElementsAre(k1, k2, k3));
  EXPECT_EQ(joins->partition_epoch, 4);
  EXPECT_FALSE(replicas_.Expand(k3, Offset{110}, end_)) << "one change at a time";
  Fetch(k2, 150);
  EXPECT_EQ(HighWatermark(50), 120) << "it counts from the proposal on";
  replicas_.OnDecided(ReplicaSet{{k1, k2, k3}, {k1, k2, k3}, 5});
  EXPECT_THAT(replicas_.set().isr, ElementsAre(k1, k2, k3));
}

// HW-12, HW-13, HW-14, HW-15
TEST_F(InSyncReplicasTest, ASilentFollowerLeavesButAnIdleOneStays) {
  Fetch(k2, 100);
  now_ += seconds(60);
  EXPECT_FALSE(replicas_.Shrink(end_, now_)) << "it has everything";
  end_ = Offset{101};
  const std::optional<IsrChange> leaves = replicas_.Shrink(end_, now_);
  ASSERT_TRUE(leaves);
  EXPECT_THAT(leaves->isr, ElementsAre(k1));
  EXPECT_EQ(HighWatermark(100), 100) << "until the controller agrees, it still counts";
  replicas_.OnDecided(ReplicaSet{{k1, k2, k3}, {k1}, 5});
  EXPECT_EQ(HighWatermark(100), 101);
}

// HW-02, HW-12
TEST_F(InSyncReplicasTest, AFollowerThatReachesTheEndAgainAndAgainStays) {
  for (int i = 0; i < 20; ++i) {
    Fetch(k2, end_.value);  // all that was there then
    end_ = end_ + 10;
    now_ += seconds(5);
  }
  EXPECT_FALSE(replicas_.Shrink(end_, now_));
}

// HW-18
TEST_F(InSyncReplicasTest, ARefusedChangeLeavesTheIsrAsItWas) {
  Fetch(k3, 100);
  ASSERT_TRUE(replicas_.Expand(k3, Offset{100}, end_));
  replicas_.OnDecided(std::nullopt);
  EXPECT_THAT(replicas_.set().isr, ElementsAre(k1, k2));
  Fetch(k3, 100);
  EXPECT_FALSE(replicas_.Expand(k3, Offset{100}, end_)) << "only after a pause";
  now_ += seconds(1);
  Fetch(k3, 100);
  EXPECT_TRUE(replicas_.Expand(k3, Offset{100}, end_));
}

// The controller refuses with an error, or with a newer state that has the old ISR.
TEST_F(InSyncReplicasTest, TheHighWatermarkDoesNotWaitForARefusedFollower) {
  for (const bool by_state : {false, true}) {
    SCOPED_TRACE(by_state);
    end_ = Offset{100};
    replicas_.Lead({{k1, k3}, {k1}, 5}, end_, /*new_epoch=*/true, now_);
    Fetch(k3, 100);
    ASSERT_TRUE(replicas_.Expand(k3, Offset{100}, end_));
    end_ = Offset{110};
    EXPECT_EQ(HighWatermark(100), 100) << "the controller may still accept it";
    if (by_state) replicas_.Lead({{k1, k3}, {k1}, 6}, end_, /*new_epoch=*/false, now_);
    if (!by_state) replicas_.OnDecided(std::nullopt);
    EXPECT_EQ(HighWatermark(100), 110);
    Fetch(k3, 105);
    EXPECT_FALSE(replicas_.Expand(k3, Offset{100}, end_));
    now_ += seconds(1);
    EXPECT_EQ(HighWatermark(100), 110) << "it has stopped during the pause";
    Fetch(k3, 105);
    EXPECT_EQ(HighWatermark(100), 105) << "it is back, and about to join";
  }
}

TEST_F(InSyncReplicasTest, ARestartEndsThePauseOfARefusedFollower) {
  Fetch(k3, 100);
  ASSERT_TRUE(replicas_.Expand(k3, Offset{100}, end_));
  replicas_.OnDecided(std::nullopt);
  replicas_.OnRestarted(k3);
  Fetch(k3, 100);
  EXPECT_TRUE(replicas_.Expand(k3, Offset{100}, end_));
}

TEST_F(InSyncReplicasTest, Hw04_OnlyANewLeaderEpochForgetsTheFollowers) {
  Fetch(k2, 100);
  replicas_.Lead({{k1, k2, k3}, {k1, k2}, 5}, end_, false, now_);
  EXPECT_EQ(HighWatermark(50), 100);
  replicas_.Lead({{k1, k2, k3}, {k1, k2}, 6}, end_, true, now_);
  EXPECT_EQ(HighWatermark(50), 50);
}

TEST_F(InSyncReplicasTest, Hw17_ADecisionOlderThanTheIsrIsIgnored) {
  replicas_.OnDecided(ReplicaSet{{k1, k2, k3}, {k1}, 3});
  EXPECT_THAT(replicas_.set().isr, ElementsAre(k1, k2));
  replicas_.OnDecided(ReplicaSet{{k1, k2, k3}, {k1}, 4});
  EXPECT_THAT(replicas_.set().isr, ElementsAre(k1)) << "the same partition epoch: the request for a leader came first";
}

// The controller may have found it dead.
TEST_F(InSyncReplicasTest, AfterANewStateAFollowerOutsideMustFetchAgain) {
  for (const bool by_state : {false, true}) {
    SCOPED_TRACE(by_state);
    const ReplicaSet set{{k1, k2, k3}, {k1, k2}, 5};
    end_ = Offset{100};
    replicas_.Lead(set, end_, /*new_epoch=*/true, now_);
    Fetch(k3, 100);
    end_ = Offset{120};
    Fetch(k2, 110);
    EXPECT_EQ(HighWatermark(), 100) << "broker 3 is about to join";
    if (by_state) replicas_.Lead(set, end_, /*new_epoch=*/false, now_);
    if (!by_state) replicas_.OnDecided(set);
    EXPECT_EQ(HighWatermark(), 110) << "the ISR still counts";
    Fetch(k3, 105);
    EXPECT_EQ(HighWatermark(), 105);
  }
}

}  // namespace
}  // namespace slipstream
