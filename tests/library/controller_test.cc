#include "slipstream/controller.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream::controller {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Ids = std::vector<int32_t>;

State Of(Ids replicas, Ids isr, int32_t leader) {
  return {.partition = {"orders", 0},
          .topic_id = {1},
          .replicas = std::move(replicas),
          .isr = std::move(isr),
          .leader = leader,
          .leader_epoch = 5,
          .partition_epoch = 9};
}

// "leader / ISR / replicas, leader epoch, partition epoch"
std::string Print(const std::optional<State>& state) {
  if (!state) return "nothing";
  const auto print = [](const Ids& ids) {
    std::string all;
    for (const int32_t id : ids) all += std::to_string(id);
    return all;
  };
  return std::to_string(state->leader) + " / " + print(state->isr) + " / " + print(state->replicas) + ", " +
         std::to_string(state->leader_epoch) + ", " + std::to_string(state->partition_epoch);
}

TEST(ControllerTest, TheFirstLivingReplicaLeadsANewPartition) {
  EXPECT_EQ(Print(Create({"orders", 0}, {1}, {3, 1, 2}, {1, 2})), "1 / 12 / 312, 0, 0");
  EXPECT_EQ(Print(Create({"orders", 0}, {1}, {3}, {1, 2})), "nothing");
}

TEST(ControllerTest, SpreadsReplicas) {
  EXPECT_THAT(SpreadReplicas({1, 2, 3}, 3, 2), ElementsAre(Ids{2, 3}, Ids{3, 1}, Ids{1, 2}));
  EXPECT_THAT(SpreadReplicas({1, 2}, 3, 3), IsEmpty());
}

TEST(ControllerTest, AcceptsRefusesOrIgnoresAChangeOfTheIsr) {
  const State state = Of({1, 2, 3}, {1, 2}, 1);
  const auto decide = [&](Ids isr, int32_t leader_epoch = 5, int32_t partition_epoch = 9) {
    return Print(AcceptIsr(state, {state.partition, leader_epoch, partition_epoch, std::move(isr)}, {1, 2}));
  };
  EXPECT_EQ(decide({1}), "1 / 1 / 123, 5, 10");
  EXPECT_EQ(decide({1, 2, 3}), "1 / 12 / 123, 5, 10") << "refused: 3 is dead";
  EXPECT_EQ(decide({2}), "1 / 12 / 123, 5, 10") << "refused: without the leader";
  EXPECT_EQ(decide({1}, 4), "nothing");
  EXPECT_EQ(decide({1}, 5, 8), "nothing");
}

TEST(ControllerTest, AnInSyncReplicaLeadsAfterADeath) {
  EXPECT_EQ(Print(BrokerDied(Of({1, 2, 3}, {1, 3}, 1), 1, {2, 3})), "3 / 3 / 123, 6, 10");
  EXPECT_EQ(Print(BrokerDied(Of({1, 2, 3}, {1, 2, 3}, 1), 3, {1, 2})), "1 / 12 / 123, 5, 10");
  EXPECT_EQ(Print(BrokerDied(Of({1, 2, 3}, {1, 2}, 1), 3, {1, 2})), "1 / 12 / 123, 5, 10")
      << "a new partition epoch: the leader may just have asked for 3";
  EXPECT_EQ(Print(BrokerDied(Of({1, 2}, {1}, 1), 1, {2})), "-1 / 1 / 12, 6, 10") << "2 lacks records";
  EXPECT_EQ(Print(BrokerDied(Of({1, 2}, {1}, 1), 7, {1, 2})), "nothing");
}

TEST(ControllerTest, AStartedBrokerLeadsWhereNobodyDoes) {
  EXPECT_EQ(Print(BrokerStarted(Of({1, 2}, {1}, -1), 1, {1, 2})), "1 / 1 / 12, 6, 10");
  EXPECT_EQ(Print(BrokerStarted(Of({1, 2}, {1}, -1), 2, {2})), "nothing") << "it lacks records";
  EXPECT_EQ(Print(BrokerStarted(Of({1, 2, 3}, {1, 2, 3}, 3), 1, {1, 2})), "2 / 2 / 123, 6, 10") << "2 has lost nothing";
}

TEST(ControllerTest, AChangeFromBeforeARestartIsNotAccepted) {
  const State before = Of({1, 2}, {1}, 1);
  const Replicas::IsrChange with_2{before.partition, before.leader_epoch, before.partition_epoch, {1, 2}};
  const std::optional<State> after = BrokerStarted(before, 2, {1, 2});
  ASSERT_EQ(Print(after), "1 / 1 / 12, 6, 10");
  EXPECT_EQ(Print(AcceptIsr(after.value_or(before), with_2, {1, 2})), "nothing");
}

TEST(ControllerTest, ARestartThatNobodyNoticedCountsAsADeath) {
  EXPECT_EQ(Print(BrokerStarted(Of({1, 2}, {1, 2}, 1), 1, {1, 2})), "2 / 2 / 12, 6, 10");
  EXPECT_EQ(Print(BrokerStarted(Of({1, 2}, {1, 2}, 1), 2, {1, 2})), "1 / 1 / 12, 6, 10");
  EXPECT_EQ(Print(BrokerStarted(Of({1, 2}, {1}, 1), 1, {1, 2})), "1 / 1 / 12, 6, 10") << "nobody else can lead";
}

TEST(ControllerTest, OnlyALivingInSyncReplicaTakesOver) {
  const State state = Of({1, 2, 3}, {1, 2}, 1);
  EXPECT_EQ(Print(MoveLeader(state, 2, {1, 2, 3})), "2 / 12 / 123, 6, 10");
  for (const int32_t broker : {1, 3, 7}) EXPECT_EQ(Print(MoveLeader(state, broker, {1, 2, 3})), "nothing");
  EXPECT_EQ(Print(MoveLeader(state, 2, {1, 3})), "nothing");
}

TEST(ControllerTest, ReassignsInTwoSteps) {
  const Brokers alive{1, 2, 3, 4};
  std::optional<State> state = Reassign(Of({1, 2}, {1, 2}, 1), {3, 4}, alive);
  EXPECT_EQ(Print(state), "1 / 12 / 3412, 6, 10");
  EXPECT_EQ(Print(Reassign(*state, {3, 4}, alive)), "nothing") << "3 and 4 have to catch up";
  state->isr = {1, 2, 3, 4};
  state = Reassign(*state, {3, 4}, alive);
  EXPECT_EQ(Print(state), "3 / 34 / 34, 7, 11");
  EXPECT_EQ(Print(Reassign(*state, {3, 4}, alive)), "nothing");
  EXPECT_EQ(Print(Reassign(*state, {}, alive)), "nothing");
  EXPECT_EQ(Print(Reassign(*state, {3, 3}, alive)), "nothing");
}

}  // namespace
}  // namespace slipstream::controller
