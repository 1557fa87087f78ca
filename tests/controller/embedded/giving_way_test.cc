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

TEST_F(GivingWayTest, El25_AReassignmentKeepsTheLastTableThatServes) {
  Propose({BrokerId{1}, BrokerId{2}, BrokerId{3}});
  for (const int32_t id : {2, 3}) members.at(id).core.SetHealth({.without_table = {orders_}});
  Settle();
  ASSERT_TRUE(cluster->Reassign(orders_, {BrokerId{2}, BrokerId{3}}).ok());
  Pass();
  EXPECT_EQ(cluster->image().partitions.at(orders_).replicas.size(), 3U);
  EXPECT_EQ(led().leader, BrokerId{1});

  members.at(3).core.SetHealth({});
  Settle();
  EXPECT_EQ(cluster->image().partitions.at(orders_).replicas, (std::vector{BrokerId{2}, BrokerId{3}}));
  EXPECT_EQ(led().leader, BrokerId{3});
}

TEST_F(GivingWayTest, El25_OneTableThatServesIsEnough) {
  Propose({BrokerId{1}, BrokerId{2}, BrokerId{3}});
  members.at(2).core.SetHealth({.without_table = {orders_}, .long_without_table = {orders_}});
  Settle();
  ASSERT_TRUE(cluster->Reassign(orders_, {BrokerId{2}, BrokerId{3}}).ok());
  Settle();
  EXPECT_EQ(cluster->image().partitions.at(orders_).replicas, (std::vector{BrokerId{2}, BrokerId{3}}));
  EXPECT_EQ(led().leader, BrokerId{3});
}

TEST_F(GivingWayTest, El23_TheControllerReadsBothFormsOfAReport) {
  members.at(2).core.SetHealth({.without_table = {orders_}});
  Settle();
  for (const ReportForm form : {ReportForm::kPacked, ReportForm::kPlain}) {
    Send(EncodeReport(DecodeReport(leader().NextReport()).value(), form));
    const std::vector<AddressedReply> replies = Store();
    ASSERT_EQ(replies.size(), 1U);
    EXPECT_EQ(DecodeReply(replies[0].bytes).value().head.additions.unfit.size(), 1U);
  }
}

TEST_F(GivingWayTest, El23_BothFormsOfAReportKeepAllAdditions) {
  Report report = DecodeReport(leader().NextReport()).value();
  report.additions.health = {.stalled = {orders_}, .damaged = {{"other", 7}}, .without_table = {{"table", 8}}};
  report.additions.health.scrubbed = {{orders_, LeaderEpoch{3}}};
  report.additions.has_written_min_isr = true;
  report.deleted[orders_] = {};
  const std::string packed = EncodeReport(report), plain = EncodeReport(report, ReportForm::kPlain);
  EXPECT_LT(plain.size(), packed.size());
  for (const std::string& bytes : {packed, plain}) {
    const Report read = DecodeReport(bytes).value();
    EXPECT_EQ(read.additions.health, report.additions.health);
    EXPECT_EQ(EncodeReport(read), packed);
  }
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
