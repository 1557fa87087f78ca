#include "tools/kraft/leader_transfers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr BrokerId kThis{3};
constexpr Uuid kOffsets{1, 1}, kOwnTopic{1, 2};

class LeaderTransfersTest : public ::testing::Test {
 protected:
  LeaderTransfersTest() {
    AddBroker(1);
    AddBroker(3);
    image_.Apply(TopicRecord{.name = "__consumer_offsets", .topic_id = kOffsets});
    image_.Apply(TopicRecord{.name = "orders", .topic_id = kOwnTopic});
  }

  void AddBroker(int32_t id, bool is_standby = false) {
    RegisterBrokerRecord record;
    record.broker_id = BrokerId{id};
    record.endpoints = {{.name = "PLAINTEXT", .host = "broker", .port = 9092}};
    record.fenced = false;
    if (is_standby) record.features = {{kStandbyFeature, 0, 1}};
    image_.Apply(std::move(record));
    if (!is_standby && BrokerId{id} != kThis) facts_.brokers[BrokerId{id}];
  }
  std::vector<BrokerId> Reassigned() {
    const LeaderTransfers transfers = member_.Plan(image_);
    if (transfers.reassign.topics.empty()) return {};
    return transfers.reassign.topics[0].partitions.at(0).replicas.value();
  }
  void AddPartition(const Uuid& topic, int32_t number, std::vector<BrokerId> replicas, std::vector<BrokerId> isr,
                    BrokerId leader, LeaderEpoch leader_epoch = LeaderEpoch{0}) {
    PartitionRecord record;
    record.leader_epoch = leader_epoch;
    record.partition = number;
    record.topic_id = topic;
    record.replicas = std::move(replicas);
    record.isr = std::move(isr);
    record.leader = leader;
    image_.Apply(std::move(record));
  }

  // Plays the controller for one partition of a standby. Returns the orders of replicas that it goes through.
  std::vector<std::vector<BrokerId>> HandBack(std::vector<BrokerId> replicas, const std::vector<BrokerId>& isr,
                                              BrokerId& leader) {
    std::vector<std::vector<BrokerId>> orders;
    for (int round = 0; round < 10; ++round) {
      AddPartition(kOwnTopic, 0, replicas, isr, leader);
      const LeaderTransfers transfers = standby_.Plan(image_);
      if (transfers.empty()) return orders;
      if (transfers.reassign.topics.empty())
        leader = replicas.front();
      else
        orders.push_back(replicas = transfers.reassign.topics[0].partitions.at(0).replicas.value());
    }
    ADD_FAILURE() << "the transfers do not end";
    return orders;
  }

  ClusterImage image_{kThis};
  KafkaFacts facts_;
  TransferPlanner member_{kThis, /*is_standby=*/false, facts_}, standby_{kThis, /*is_standby=*/true, facts_};
};

TEST_F(LeaderTransfersTest, LeavesOtherTopicsAlone) {
  AddPartition(kOwnTopic, 0, {BrokerId{3}, BrokerId{1}}, {BrokerId{3}, BrokerId{1}}, kThis);
  AddPartition(kOffsets, 0, {BrokerId{1}, BrokerId{3}}, {BrokerId{3}, BrokerId{1}}, BrokerId{1});
  EXPECT_TRUE(member_.Plan(image_).empty());
}

TEST_F(LeaderTransfersTest, El23_AnUnfitMemberGivesWayOnceInTenMinutes) {
  const std::vector<BrokerId> own_first = {kThis, BrokerId{1}}, own_last = {BrokerId{1}, kThis};
  member_.SetUnfit({{"orders", 0}});
  AddPartition(kOwnTopic, 1, own_first, own_first, kThis);
  AddPartition(kOwnTopic, 0, own_first, {kThis}, kThis);
  EXPECT_TRUE(member_.Plan(image_).empty()) << "nobody can take over";
  AddPartition(kOwnTopic, 0, own_first, own_first, kThis);
  EXPECT_EQ(Reassigned(), own_last);
  AddPartition(kOwnTopic, 0, own_last, own_first, kThis);
  EXPECT_THAT(member_.Plan(image_).elect.topic_partitions->at(0).partitions, ElementsAre(0));

  AddPartition(kOwnTopic, 0, own_first, own_first, kThis, LeaderEpoch{2});  // the other one has given it back
  const TransferPlanner::TimePoint again(TransferPlanner::kUnfitGivesWayEvery);
  EXPECT_TRUE(member_.Plan(image_, again - std::chrono::seconds(1)).empty());
  EXPECT_FALSE(member_.Plan(image_, again).empty());
}

TEST_F(LeaderTransfersTest, El23_AnUnfitMemberUndoesItsDetour) {
  const BrokerId live{1}, down{2};
  member_.SetUnfit({{"orders", 0}});
  AddPartition(kOwnTopic, 0, {kThis, down, live}, {kThis, live}, kThis);
  EXPECT_THAT(Reassigned(), ElementsAre(live, down, kThis));
  AddPartition(kOwnTopic, 0, {live, down, kThis}, {kThis, live}, live, LeaderEpoch{1});
  EXPECT_THAT(Reassigned(), ElementsAre(down, live, kThis));
  AddPartition(kOwnTopic, 0, {down, live, kThis}, {kThis, live}, live, LeaderEpoch{1});
  EXPECT_TRUE(member_.Plan(image_).empty());
}

TEST_F(LeaderTransfersTest, PutsItselfLastThenLetsTheFirstLead) {
  AddPartition(kOffsets, 4, {BrokerId{3}, BrokerId{1}}, {BrokerId{3}}, kThis);
  const LeaderTransfers first = member_.Plan(image_);
  ASSERT_THAT(first.reassign.topics, SizeIs(1));
  EXPECT_EQ(first.reassign.topics[0].name, "__consumer_offsets");
  ASSERT_THAT(first.reassign.topics[0].partitions, SizeIs(1));
  EXPECT_EQ(first.reassign.topics[0].partitions[0].partition_index, 4);
  EXPECT_THAT(first.reassign.topics[0].partitions[0].replicas.value(), ElementsAre(BrokerId{1}, BrokerId{3}));
  EXPECT_THAT(*first.elect.topic_partitions, IsEmpty());

  AddPartition(kOffsets, 4, {BrokerId{1}, BrokerId{3}}, {BrokerId{3}}, kThis);
  EXPECT_TRUE(member_.Plan(image_).empty()) << "the other one lacks records";
  AddPartition(kOffsets, 4, {BrokerId{1}, BrokerId{3}}, {BrokerId{3}, BrokerId{1}}, kThis);
  const LeaderTransfers second = member_.Plan(image_);
  EXPECT_THAT(second.reassign.topics, IsEmpty());
  ASSERT_THAT(*second.elect.topic_partitions, SizeIs(1));
  EXPECT_THAT(second.elect.topic_partitions->front().partitions, ElementsAre(4));
}

TEST_F(LeaderTransfersTest, AReplicaThatCanLeadNowComesFirst) {
  AddPartition(kOffsets, 0, {BrokerId{2}, kThis, BrokerId{1}}, {kThis, BrokerId{1}}, kThis);  // broker 2 is down
  const LeaderTransfers transfers = member_.Plan(image_);
  ASSERT_THAT(transfers.reassign.topics, SizeIs(1));
  EXPECT_THAT(transfers.reassign.topics[0].partitions.at(0).replicas.value(),
              ElementsAre(BrokerId{1}, BrokerId{2}, kThis));
  AddPartition(kOffsets, 0, {BrokerId{1}, BrokerId{2}, kThis}, {kThis, BrokerId{1}}, kThis);
  EXPECT_THAT(*member_.Plan(image_).elect.topic_partitions, SizeIs(1));
}

TEST_F(LeaderTransfersTest, AReassignmentOfSomebodyElseGoesOn) {
  AddPartition(kOffsets, 0, {kThis, BrokerId{1}}, {kThis}, kThis);
  PartitionChangeRecord change;
  change.topic_id = kOffsets;
  change.adding_replicas = {BrokerId{1}};
  image_.Apply(change);
  EXPECT_TRUE(member_.Plan(image_).empty());
  change.adding_replicas.emplace();
  image_.Apply(change);
  EXPECT_FALSE(member_.Plan(image_).empty());
}

TEST_F(LeaderTransfersTest, APartitionOfItsOwnMovesToALiveBroker) {
  AddPartition(kOffsets, 0, {kThis}, {kThis}, kThis);
  const LeaderTransfers transfers = member_.Plan(image_);
  ASSERT_THAT(transfers.reassign.topics, SizeIs(1));
  EXPECT_THAT(transfers.reassign.topics[0].partitions.at(0).replicas.value(), ElementsAre(BrokerId{1}));
  image_.Apply(FenceBrokerRecord{.broker_id = BrokerId{1}});
  EXPECT_TRUE(member_.Plan(image_).empty());
}

TEST_F(LeaderTransfersTest, AStandbyHandsBackAndKeepsTheOrderOfTheOthers) {
  constexpr BrokerId kUp{1}, kDown{2}, kStandby{4};
  AddBroker(kStandby.value, /*is_standby=*/true);
  struct Case {
    std::vector<BrokerId> replicas, isr;
    BrokerId leader;
    std::vector<std::vector<BrokerId>> orders;
    BrokerId leader_afterwards;
  };
  const std::vector<Case> cases = {
      {{kUp, kThis}, {kUp, kThis}, kThis, {}, kUp},
      {{kThis, kUp}, {kUp, kThis}, kThis, {{kUp, kThis}}, kUp},
      {{kThis, kUp}, {kUp, kThis}, kUp, {{kUp, kThis}}, kUp},  // or the next check of preferred leaders elects it
      {{kUp, kThis, kDown}, {kUp, kThis}, kUp, {}, kUp},
      {{kDown, kThis, kUp}, {kUp, kThis}, kThis, {{kUp, kDown, kThis}, {kDown, kThis, kUp}}, kUp},
      {{kThis, kDown, kUp}, {kUp, kThis}, kThis, {{kUp, kDown, kThis}, {kDown, kUp, kThis}}, kUp},
      {{kDown, kThis}, {kThis}, kThis, {}, kThis},
      {{kThis}, {kThis}, kThis, {}, kThis},
      {{kThis, kStandby}, {kThis, kStandby}, kThis, {}, kThis},
      {{kDown, kStandby, kThis}, {kThis, kStandby}, kThis, {}, kThis},
  };
  for (size_t i = 0; i < cases.size(); ++i) {
    BrokerId leader = cases[i].leader;
    EXPECT_EQ(HandBack(cases[i].replicas, cases[i].isr, leader), cases[i].orders) << "case " << i;
    EXPECT_EQ(leader, cases[i].leader_afterwards) << "case " << i;
  }
}

// Broker 4 is marked as Slipstream.
class SeveralJoinsTest : public LeaderTransfersTest {
 protected:
  static constexpr BrokerId kKafka{1}, kMarked{4};

  SeveralJoinsTest() { AddBroker(kMarked.value, /*is_standby=*/true); }
};

TEST_F(SeveralJoinsTest, NoneMovesBehindAnother) {
  AddPartition(kOffsets, 0, {kKafka, kThis, kMarked}, {kKafka, kThis, kMarked}, kThis);
  EXPECT_THAT(Reassigned(), IsEmpty());
  EXPECT_THAT(*member_.Plan(image_).elect.topic_partitions, SizeIs(1));

  AddPartition(kOffsets, 0, {kThis, kMarked, kKafka}, {kKafka, kThis, kMarked}, kThis);
  EXPECT_THAT(Reassigned(), ElementsAre(kKafka, kThis, kMarked));
}

TEST_F(SeveralJoinsTest, OnlyTheOneThatLeadsReorders) {
  AddPartition(kOffsets, 0, {kThis, kKafka, kMarked}, {kThis, kMarked}, kMarked);
  EXPECT_TRUE(member_.Plan(image_).empty());
}

TEST_F(SeveralJoinsTest, OnlyKafkaGetsACoordinatorsPartition) {
  for (int32_t partition = 2; partition >= 0; --partition) {
    AddPartition(kOffsets, partition, {kThis}, {kThis}, kThis);
    EXPECT_THAT(Reassigned(), ElementsAre(kKafka));
  }
  AddPartition(kOffsets, 0, {kMarked, kThis}, {kMarked, kThis}, kThis);
  EXPECT_THAT(Reassigned(), ElementsAre(kKafka, kMarked));

  image_.Apply(FenceBrokerRecord{.broker_id = kKafka});
  EXPECT_TRUE(member_.Plan(image_).empty());
}

TEST_F(SeveralJoinsTest, AKafkaBrokerThatStaysDownGetsASuccessor) {
  constexpr BrokerId kDown{2};
  AddBroker(kDown.value);
  image_.Apply(FenceBrokerRecord{.broker_id = kDown});
  AddPartition(kOffsets, 0, {kDown, kThis, kMarked}, {kThis, kMarked}, kThis);
  EXPECT_EQ(member_.FindFragile(image_), (TopicPartition{"__consumer_offsets", 0}));

  const TransferPlanner::TimePoint start;
  const LeaderTransfers waiting = member_.Plan(image_, start);
  EXPECT_TRUE(waiting.empty() && waiting.awaits_kafka);

  const LeaderTransfers later = member_.Plan(image_, start + TransferPlanner::kRestartMax);
  ASSERT_THAT(later.given_away, SizeIs(1));
  EXPECT_THAT(later.reassign.topics.at(0).partitions.at(0).replicas.value(), ElementsAre(kKafka, kDown, kMarked));

  AddPartition(kOffsets, 0, {kKafka, kDown, kThis}, {kKafka, kThis}, kKafka);
  EXPECT_EQ(member_.FindFragile(image_), std::nullopt);
}

TEST_F(SeveralJoinsTest, ALiveBrokerIsAskedFirst) {
  constexpr BrokerId kUnasked{5};
  AddBroker(kUnasked.value);
  facts_.brokers.erase(kUnasked);
  AddPartition(kOffsets, 0, {kThis, kUnasked}, {kThis, kUnasked}, kThis);
  EXPECT_TRUE(member_.Plan(image_).empty());

  AddPartition(kOffsets, 0, {kKafka, kThis, kUnasked}, {kKafka, kThis, kUnasked}, kThis);
  EXPECT_FALSE(member_.Plan(image_).empty()) << "groups need a coordinator";
}

}  // namespace
}  // namespace slipstream
