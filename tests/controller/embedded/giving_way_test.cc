// What the controller does with a leader that no follower reaches.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "log/state/container_codec.h"
#include "tests/controller/embedded/model_members.h"

namespace slipstream::embedded {
namespace {

// Broker 1 leads orders-0 alone, with min.insync.replicas=2. Brokers 2 and 3 are eligible.
class GivingWayTest : public ::testing::Test, public ModelMembers {
 protected:
  GivingWayTest() {
    const std::vector<BrokerId> all = {BrokerId{1}, BrokerId{2}, BrokerId{3}};
    EXPECT_TRUE(cluster->CreateTopic({.name = "orders", .settings = {{"min.insync.replicas", "2"}}, .replicas = {all}})
                    .error.ok());
    Settle();
    Propose({BrokerId{1}});
  }

  const Leadership& led() const { return cluster->image().partitions.at(orders_).leadership; }
  MemberCore& leader() { return members.at(led().leader.value).core; }
  void Want(const std::vector<BrokerId>& isr) {
    leader().WantIsrs(
        {{orders_, cluster->image().topics.at("orders").id, led().leader_epoch, led().partition_epoch, isr}});
  }
  void Propose(const std::vector<BrokerId>& isr) {
    Want(isr);
    Settle();
  }
  // Returns who leads afterwards.
  int32_t Offer() {
    const int32_t before = led().partition_epoch;
    Propose({});
    EXPECT_GT(led().partition_epoch, before);  // the leader refuses appends until then
    EXPECT_EQ(led().isr, std::vector{led().leader});
    return led().leader.value;
  }
  void Kill(int32_t id) {
    members.at(id).is_connected = false;
    Pass(2 * kSession);
  }

  const TopicPartition orders_{"orders", 0};
};

TEST_F(GivingWayTest, El21_EachReplicaGetsOneTryUntilThePartitionCommits) {
  EXPECT_EQ(Offer(), 2);
  EXPECT_THAT(led().eligible, ::testing::UnorderedElementsAre(BrokerId{1}, BrokerId{3}));
  EXPECT_THAT(cluster->TakeNotices(), ::testing::Contains(::testing::HasSubstr("no follower fetches from broker 1")));
  EXPECT_EQ(Offer(), 3);
  EXPECT_EQ(Offer(), 3);

  Propose({BrokerId{3}, BrokerId{1}});
  Propose({BrokerId{3}});
  EXPECT_EQ(Offer(), 1);
}

TEST_F(GivingWayTest, El21_OnlyALiveEligibleReplicaTakesOver) {
  Kill(2);
  EXPECT_TRUE(leader().HasSuccessor(orders_));
  Start(3);  // after a crash
  Pass();
  EXPECT_FALSE(leader().HasSuccessor(orders_));
  EXPECT_EQ(Offer(), 1);
  EXPECT_EQ(cluster->Elect(orders_, Election::kUnclean).code, KafkaError::kElectionNotNeeded);
}

TEST_F(GivingWayTest, El21_AReplicaIsPassedOverWhileItCannotWrite) {
  for (const int32_t id : {2, 3}) members.at(id).core.SetUnwritable({orders_});
  Pass();
  EXPECT_EQ(Offer(), 1);
  members.at(3).core.SetUnwritable({});
  Pass();
  EXPECT_EQ(Offer(), 3);
}

TEST_F(GivingWayTest, El22_AStalledReplicaNeverTakesOver) {
  for (const int32_t id : {2, 3}) members.at(id).core.SetHealth({.stalled = {orders_}});
  Settle();
  EXPECT_EQ(Offer(), 1);
  members.at(3).core.SetHealth({.damaged = {orders_}});
  Settle();
  EXPECT_EQ(Offer(), 3);
}

TEST_F(GivingWayTest, El23_AnUnfitLeaderGivesWayWhenTheIsrGrows) {
  leader().SetHealth({.damaged = {orders_}});
  Pass();
  EXPECT_EQ(led().leader, BrokerId{1});
  Propose({BrokerId{1}, BrokerId{3}});
  Pass();
  EXPECT_EQ(led().leader, BrokerId{3});
}

TEST_F(GivingWayTest, El23_ALeaderWithoutItsTableGivesWayLate) {
  Propose({BrokerId{1}, BrokerId{2}, BrokerId{3}});
  for (const int32_t id : {1, 2}) members.at(id).core.SetHealth({.without_table = {orders_, {"other", 7}}});
  Settle();
  Pass();
  EXPECT_EQ(led().leader, BrokerId{1});
  const std::set<Replica> unfit = {{orders_, BrokerId{1}}, {orders_, BrokerId{2}}};
  EXPECT_EQ(cluster->unfit(), unfit);
  EXPECT_EQ(members.at(3).core.unfit(), unfit);

  leader().SetHealth({.without_table = {orders_}, .long_without_table = {orders_}});
  Settle();
  EXPECT_EQ(led().leader, BrokerId{3});
  EXPECT_EQ(led().isr.size(), 3U);
}

TEST_F(GivingWayTest, El23_AReplicaWithoutItsTableHoldsNoReassignment) {
  Propose({BrokerId{1}, BrokerId{2}, BrokerId{3}});
  members.at(2).core.SetHealth({.without_table = {orders_}, .long_without_table = {orders_}});
  Settle();
  ASSERT_TRUE(cluster->Reassign(orders_, {BrokerId{2}, BrokerId{3}}).ok());
  Settle();
  EXPECT_EQ(cluster->image().partitions.at(orders_).replicas, (std::vector{BrokerId{2}, BrokerId{3}}));
  EXPECT_EQ(led().leader, BrokerId{3});
}

TEST_F(GivingWayTest, El23_AnEarlierMemberGetsNoUnfitReplicas) {
  members.at(2).core.SetHealth({.without_table = {orders_}});
  Settle();
  for (const bool reads_unfit : {true, false}) {
    Report report = DecodeReport(leader().NextReport()).value();
    report.additions.reads_unfit = reads_unfit;
    Send(EncodeReport(report));
    const std::vector<AddressedReply> replies = Store();
    ASSERT_EQ(replies.size(), 1U);
    EXPECT_EQ(DecodeReply(replies[0].bytes).value().head.additions.unfit.size(), reads_unfit ? 1U : 0U);
  }
}

// Earlier controllers read the additions that they know, and ignore the rest of that entry.
TEST_F(GivingWayTest, El23_HealthOnlyExtendsTheAdditionsOfAReport) {
  Report report = DecodeReport(leader().NextReport()).value();
  report.additions.reads_unfit = false;
  const std::string fit = EncodeReport(report);
  report.additions.health = {.stalled = {orders_}, .damaged = {{"other", 7}}, .without_table = {{"table", 8}}};
  const std::string unfit = EncodeReport(report);
  EXPECT_EQ(DecodeReport(unfit).value().additions.health, report.additions.health);

  // After the additions come the end of their string, the rest of their entry, the end of its map, and the CRC.
  constexpr size_t kTailBytes = 2 + 28 + 1 + 4;
  using Names = std::vector<TopicPartition>;
  const std::string health = EncodeState(Names{orders_}, Names{{"other", 7}}, report.additions.health.to_copy_again,
                                         Names{{"table", 8}}, Names{});
  EXPECT_THAT(unfit, ::testing::StartsWith(fit.substr(0, fit.size() - kTailBytes) + EncodeState(health)));
}

TEST_F(GivingWayTest, El21_ALeaderThatGaveWayForItsDiskIsPassedOver) {
  Propose({BrokerId{1}, BrokerId{2}});
  members.at(1).core.SetUnwritable({orders_});
  Settle();
  members.at(1).core.SetUnwritable({});
  Pass();
  EXPECT_EQ(led().eligible, std::vector{BrokerId{1}});
  EXPECT_EQ(Offer(), 2);
}

TEST_F(GivingWayTest, El21_ALateOfferChangesNothing) {
  Want({});
  const std::string late = leader().NextReport();
  ASSERT_TRUE(cluster->AlterTopic("orders", {{"min.insync.replicas", "3"}}).ok());
  Deliver(Store());
  Send(late);
  Settle();
  EXPECT_EQ(led().leader, BrokerId{1});
}

TEST_F(GivingWayTest, El21_AnUncleanElectionMovesALeaderThatStays) {
  for (const int32_t next : {2, 3, 1}) {
    EXPECT_EQ(cluster->Elect(orders_, Election::kUnclean).code, KafkaError::kElectionNotNeeded);
    Propose({led().leader});
    EXPECT_TRUE(cluster->Elect(orders_, Election::kUnclean).ok());
    Settle();
    EXPECT_EQ(led().leader, BrokerId{next});
  }
  Propose({BrokerId{1}, BrokerId{2}});
  EXPECT_EQ(cluster->Elect(orders_, Election::kUnclean).code, KafkaError::kElectionNotNeeded);
}

}  // namespace
}  // namespace slipstream::embedded
