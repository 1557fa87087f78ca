// Wrong log dirs, lost stores and retired brokers, by the rules in controller/RULES.md.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/controller/embedded/model_members.h"

namespace slipstream::embedded {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

constexpr BrokerId kOne{1}, kTwo{2}, kThree{3}, kFour{4}, kNobody{-1};

// Three brokers have orders-0 with 10 records, and min.insync.replicas=2. Broker 1 leads.
class DisksOutrankStoreTest : public ::testing::Test, public ModelMembers {
 protected:
  DisksOutrankStoreTest() {
    EXPECT_TRUE(cluster->CreateTopic(Orders()).error.ok());
    Settle();
    Write(10, {1, 2, 3});
  }

  static WantedTopic Orders() {
    return {.name = "orders", .settings = {{"min.insync.replicas", "2"}}, .replicas = {{kOne, kTwo, kThree}}};
  }
  const PartitionEntry& entry() const { return cluster->image().partitions.at(orders_); }
  const Leadership& led() const { return entry().leadership; }
  ReplicaLog& LogOf(int32_t id) { return members.at(id).logs.at(orders_); }
  void Write(int64_t records, const std::vector<int32_t>& brokers) {
    for (const int32_t id : brokers) {
      ReplicaLog& log = LogOf(id);
      log.epoch_starts.try_emplace(led().leader_epoch, log.end);
      log.high_watermark = log.end = Offset{log.end.value + records};
    }
  }
  void Kill(const std::vector<int32_t>& brokers) {
    for (const int32_t id : brokers) members.at(id).is_connected = false;
    Pass(2 * kSession);
  }
  void Run(const ModelDisk& disk, int32_t id) {
    StartOn(disk, id);
    Pass();
  }
  std::map<int32_t, ModelDisk> DeployOnEmptyDisks() {
    std::map<int32_t, ModelDisk> own(members.begin(), members.end());
    Kill({1, 2, 3});
    for (const int32_t id : {1, 2, 3}) Run(EmptyDisk(), id);
    return own;
  }
  void LoadFrom(const ModelStore& other) {
    store = other;
    Load();
  }
  AdoptionPlan Adopt(const WantedAdoption& wanted) {
    AdoptionPlan plan;
    for (int tries = 0; tries < 10; ++tries) {
      plan = cluster->Adopt(wanted);
      Pass();
      if (plan.error.code != KafkaError::kRequestTimedOut) break;
    }
    Pass(kSession / 2);
    return plan;
  }

  const TopicPartition orders_{"orders", 0};
  const WantedAdoption all_{{kOne, kTwo, kThree}};
};

TEST_F(DisksOutrankStoreTest, El11_EmptyDisksElectNobodyThroughRestarts) {
  const std::map<int32_t, ModelDisk> own = DeployOnEmptyDisks();
  EXPECT_THAT(cluster->TakeNotices(), Contains(HasSubstr("but now has other log dirs")));
  Load();
  for (const int32_t id : {1, 2, 3}) Run(members.at(id), id);
  EXPECT_EQ(led().leader, kNobody);

  Run(own.at(3), 3);
  EXPECT_EQ(led().leader, kThree);
}

TEST_F(DisksOutrankStoreTest, El11_AStaleThirdReplicaNeedsAnUncleanElection) {
  Kill({3});
  Write(5, {1, 2});
  Kill({1, 2});
  Run(members.at(3), 3);
  for (const int32_t id : {1, 2}) Run(EmptyDisk(), id);
  EXPECT_EQ(led().leader, kNobody);

  EXPECT_TRUE(cluster->Elect(orders_, Election::kUnclean).ok());
  Settle();
  EXPECT_EQ(led().leader, kThree);
}

TEST_F(DisksOutrankStoreTest, El11_AStoreWithoutLogDirsTrustsOnlyRecords) {
  std::map<int32_t, LogDirIds> log_dirs;
  for (const int32_t id : {1, 2, 3}) {
    log_dirs[id] = std::exchange(members.at(id).log_dirs, {});
    StartOn(members.at(id), id, cluster->image().brokers.at(BrokerId{id}).epoch);
    Pass();
  }
  ASSERT_TRUE(cluster->image().brokers.at(kOne).log_dirs.empty());

  std::map<int32_t, ModelDisk> own = DeployOnEmptyDisks();
  for (const int32_t id : {1, 2, 3}) Run(members.at(id), id);
  ASSERT_EQ(led().leader, kNobody);
  const int32_t last = led().last_eligible.front().value;
  own.at(last).log_dirs = log_dirs.at(last);
  Run(own.at(last), last);
  EXPECT_EQ(led().leader.value, last);
}

TEST_F(DisksOutrankStoreTest, El11_UnopenedLogsAndSingleReplicasStillLead) {
  ASSERT_TRUE(cluster->CreateTopic({.name = "single", .replicas = {{kThree}}}).error.ok());
  ASSERT_TRUE(cluster->CreateTopic({.name = "unopened", .replicas = {{kOne, kTwo}}}).error.ok());
  Kill({1, 2, 3});
  for (const int32_t id : {1, 2}) Run(members.at(id), id);
  Run(EmptyDisk(), 3);
  EXPECT_EQ(cluster->image().partitions.at({"unopened", 0}).leadership.leader, kTwo);
  EXPECT_EQ(cluster->image().partitions.at({"single", 0}).leadership.leader, kThree);
}

TEST_F(DisksOutrankStoreTest, Cm09_TheMostCompleteLogLeadsAboveAllEpochs) {
  const ModelStore older = store;
  const Uuid id = cluster->image().topics.at("orders").id;
  Kill({1});
  Write(30, {2, 3});
  const LeaderEpoch highest = led().leader_epoch;
  Run(members.at(1), 1);

  for (const ModelStore& wrong : {older, ModelStore()}) {
    LoadFrom(wrong);
    const AdoptionPlan plan = Adopt(all_);
    ASSERT_TRUE(plan.error.ok()) << plan.error.message;
    EXPECT_EQ(plan.partitions.at(orders_).end, Offset{40});
    EXPECT_EQ(led().leader, kTwo);
    EXPECT_GT(led().leader_epoch, highest);
    EXPECT_EQ(members.at(2).roles.at(orders_).leader, kTwo);
    for (const auto& [broker, member] : members) EXPECT_TRUE(member.strays.empty());

    const TopicSettings keeping = {
        {"cleanup.policy", "delete"}, {"min.insync.replicas", "2"}, {"retention.bytes", "-1"}, {"retention.ms", "-1"}};
    EXPECT_EQ(cluster->image().topics.at("orders"), (TopicEntry{id, false, keeping}));
  }
}

TEST_F(DisksOutrankStoreTest, Cm09_ShowingAnAdoptionChangesNothing) {
  const int64_t version = cluster->image().version;
  const AdoptionPlan plan = Adopt({.brokers = {kTwo, kThree}, .validate_only = true});
  ASSERT_TRUE(plan.error.ok()) << plan.error.message;
  EXPECT_EQ(plan.partitions.at(orders_).replicas, std::vector({kTwo, kThree}));
  EXPECT_EQ(cluster->image().version, version);
  EXPECT_TRUE(members.at(2).roles.contains(orders_));
}

TEST_F(DisksOutrankStoreTest, Cm09_BrokersResumeIfTheUserStopsAsking) {
  const AdoptionPlan plan = cluster->Adopt({{kOne, kTwo, kThree, kFour}});
  EXPECT_THAT(plan.error.message, HasSubstr("has not reported its logs"));
  Pass();
  EXPECT_TRUE(members.at(1).roles.empty());

  Pass(3 * kSession);
  EXPECT_EQ(members.at(led().leader.value).roles.at(orders_).leader, led().leader);
  EXPECT_EQ(cluster->image().adoption.number, 0);
}

TEST_F(DisksOutrankStoreTest, Cm09_ARunningBrokerMustBeNamed) {
  EXPECT_THAT(Adopt({{kOne, kTwo}}).error.message, HasSubstr("broker 3 is running, but not named"));
  EXPECT_TRUE(members.at(1).roles.contains(orders_));
}

TEST_F(DisksOutrankStoreTest, Cm09_EmptyDisksAreNotAdopted) {
  DeployOnEmptyDisks();
  for (auto& [id, member] : members) member.logs.clear();
  EXPECT_THAT(Adopt(all_).error.message, HasSubstr("has no log"));
}

TEST_F(DisksOutrankStoreTest, Cm09_TheUserChoosesBetweenTwoTopicIds) {
  const Uuid other = members.at(3).topic_ids.at(orders_) = NewId();
  LoadFrom({});
  EXPECT_EQ(Adopt(all_).error.code, KafkaError::kInconsistentTopicId);

  ASSERT_TRUE(Adopt({.brokers = all_.brokers, .topics_from = {{"orders", kThree}}}).error.ok());
  EXPECT_EQ(cluster->image().topics.at("orders").id, other);
  EXPECT_EQ(led().leader, kThree);
  for (const int32_t id : {1, 2}) EXPECT_EQ(members.at(id).strays.at(orders_).end, Offset{10});
}

TEST_F(DisksOutrankStoreTest, Cm10_ALeftOutBrokerSetsAsideAndCopiesAgain) {
  Kill({3});
  LoadFrom({});
  ASSERT_TRUE(Adopt({{kOne, kTwo}}).error.ok());
  EXPECT_EQ(entry().replicas, std::vector({kOne, kTwo}));

  Load();
  Run(members.at(3), 3);
  Pass();
  EXPECT_EQ(members.at(3).strays.at(orders_).end, Offset{10});
  EXPECT_EQ(LogOf(3).end, Offset{0});
  EXPECT_EQ(entry().replicas, std::vector({kOne, kTwo, kThree}));
  EXPECT_EQ(cluster->image().topics.at("orders").settings.at("min.insync.replicas"), "2");
}

// Broker 1 cannot know that the store has gone back, so it leads in an epoch that the others have used.
TEST_F(DisksOutrankStoreTest, Cm10_ALogWrittenUnderTheOlderStoreIsSetAside) {
  const ModelStore older = store;
  Kill({1});
  Write(30, {2, 3});
  Kill({2, 3});
  LoadFrom(older);
  Run(members.at(1), 1);
  Pass(2 * kSession);
  LogOf(1) = {Offset{60}, LogOf(2).epoch_starts, Offset{10}};

  for (const int32_t id : {2, 3}) Run(members.at(id), id);
  for (const ModelStore& tried : {ModelStore(store), ModelStore()}) {
    LoadFrom(tried);
    EXPECT_THAT(Adopt(all_).error.message, HasSubstr("broker 1 has log end offset 60 and high watermark 10"));
  }
  ASSERT_TRUE(Adopt({.brokers = all_.brokers, .topics_from = {{"orders", kThree}}}).error.ok());
  EXPECT_EQ(led().leader, kTwo);
  EXPECT_EQ(members.at(1).strays.at(orders_).end, Offset{60});
}

TEST_F(DisksOutrankStoreTest, Cm10_BrokersThatStoppedUnderSuccessiveControllersKeepTheirLogs) {
  for (const int32_t id : {1, 2, 3}) {
    Kill({id});
    Load();
    Pass();
  }
  LoadFrom({});
  for (const int32_t id : {1, 2, 3}) Run(members.at(id), id);
  ASSERT_TRUE(Adopt(all_).error.ok());
  for (const auto& [broker, member] : members) EXPECT_TRUE(member.strays.empty());
}

TEST_F(DisksOutrankStoreTest, Cm10_ALogWithoutSeenStateNeedsAChoice) {
  ASSERT_TRUE(cluster->AlterTopic("orders", {{"retention.ms", "-1"}}).ok());
  Settle();
  Write(5, {1, 2, 3});
  Kill({3});
  Write(30, {1, 2});
  members.at(3).seen = {};
  Run(members.at(3), 3);
  EXPECT_THAT(Adopt(all_).error.message, HasSubstr("broker 3 has log end offset 15"));
  ASSERT_TRUE(Adopt({.brokers = all_.brokers, .topics_from = {{"orders", kOne}}}).error.ok());
  EXPECT_EQ(LogOf(led().leader.value).end, Offset{45});
}

TEST_F(DisksOutrankStoreTest, Cm09_NamedBrokersWithEmptyDisksBecomeReplicas) {
  Kill({1, 2, 3});
  LoadFrom({});
  for (const int32_t id : {1, 2}) Run(EmptyDisk(), id);
  Run(members.at(3), 3);
  ASSERT_TRUE(Adopt(all_).error.ok());
  EXPECT_EQ(entry().replicas, std::vector({kThree, kOne, kTwo}));
  EXPECT_EQ(led().leader, kThree);
}

TEST_F(DisksOutrankStoreTest, Cm09_AHighWatermarkOutranksANewerEpoch) {
  Kill({1});
  LogOf(2) = {Offset{60}, {{LeaderEpoch{5}, Offset{0}}, {LeaderEpoch{6}, Offset{50}}}, Offset{50}};
  LogOf(3) = {Offset{100}, {{LeaderEpoch{5}, Offset{0}}}, Offset{100}};
  LoadFrom({});
  ASSERT_TRUE(Adopt({{kTwo, kThree}}).error.ok());
  EXPECT_EQ(led().leader, kThree);
}

TEST_F(DisksOutrankStoreTest, Cm10_ALostLogDirCostsNoOtherLogs) {
  members.at(3).log_dirs.push_back(NewId());
  Run(members.at(3), 3);
  ASSERT_TRUE(Adopt(all_).error.ok());

  ModelDisk rest = members.at(3);
  rest.log_dirs.front() = NewId();
  rest.seen = {};
  rest.adoption = 0;
  Run(rest, 3);
  EXPECT_TRUE(members.at(3).roles.contains(orders_));
  EXPECT_EQ(LogOf(3).end, Offset{10});
}

TEST_F(DisksOutrankStoreTest, Cm10_AStoreFromBeforeTheAdoptionIsRefused) {
  const ModelStore older = store;
  ASSERT_TRUE(Adopt(all_).error.ok());
  LoadFrom(older);
  Run(members.at(1), 1);
  EXPECT_TRUE(members.at(1).roles.empty());
  EXPECT_EQ(LogOf(1).end, Offset{10});
}

TEST_F(DisksOutrankStoreTest, Cm11_DeletedSeenStatesAreRefusedAndThenCompared) {
  const ModelStore older = store;
  const int64_t epoch = cluster->image().brokers.at(kOne).epoch;
  Kill({1});
  Write(30, {2, 3});
  Kill({2, 3});
  LoadFrom(older);
  for (auto& [id, member] : members) member.seen = {};

  StartOn(members.at(1), 1, epoch);
  Run(members.at(2), 2);
  Pass(2 * kSession);
  EXPECT_THAT(cluster->TakeNotices(), Contains(HasSubstr("broker 1 is refused: it has logs, but no")));
  EXPECT_TRUE(members.at(1).roles.empty());

  Kill({2});
  Run(members.at(3), 3);
  Pass(kSession);
  EXPECT_EQ(cluster->image().adoption.number, 0);

  Run(members.at(2), 2);
  Pass(kSession);
  EXPECT_EQ(led().leader, kTwo);
}

TEST_F(DisksOutrankStoreTest, Cm12_ADeadBrokerDeletesItsLogWhenItReturns) {
  Kill({3});
  ASSERT_TRUE(cluster->DeleteTopic("orders").ok());
  Settle();
  ASSERT_TRUE(cluster->CreateTopic({.name = "orders", .replication_factor = 2}).error.ok());
  Settle();
  EXPECT_EQ(cluster->image().brokers.at(kThree).deleted_logs.size(), 1u);

  Load();
  const ModelDisk own = members.at(3);
  Run(EmptyDisk(), 3);
  Run(own, 3);
  Pass();
  EXPECT_TRUE(members.at(3).logs.empty());
  EXPECT_TRUE(cluster->image().brokers.at(kThree).deleted_logs.empty());
}

TEST_F(DisksOutrankStoreTest, Cm12_AStoredDeletionSparesAnotherTopicsLog) {
  Kill({3});
  ASSERT_TRUE(cluster->DeleteTopic("orders").ok());
  Settle();
  members.at(3).topic_ids.at(orders_) = NewId();
  Run(members.at(3), 3);
  EXPECT_EQ(LogOf(3).end, Offset{10});
}

TEST_F(DisksOutrankStoreTest, Cm12_PlacementSkipsABrokerThatHasLeft) {
  members.at(3).core.Leave();
  Settle();
  ASSERT_TRUE(cluster->CreateTopic({.name = "later", .partitions = 3, .replication_factor = 2}).error.ok());
  for (const TopicPartition& partition : cluster->context().PartitionsOf("later"))
    EXPECT_THAT(cluster->context().assignments.at(partition), ::testing::UnorderedElementsAre(kOne, kTwo));
}

}  // namespace
}  // namespace slipstream::embedded
