#include "controller/topic_rules.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "controller/elections/elections.h"

namespace slipstream {
namespace {

// Has a live broker for each letter, which names its rack.
ControllerContext ContextWithRacks(const std::string& racks) {
  ControllerContext context;
  int32_t id = 0;
  for (const char rack : racks) context.brokers[BrokerId{id++}].rack = std::string(1, rack);
  return context;
}

TEST(TopicRulesTest, Cm08_AllOthersInheritADeadBrokersPartitions) {
  const PartitionPlan plan = PlanTopic({.name = "t", .partitions = 60}, {}, ContextWithRacks("aaaaaa"));
  std::map<std::pair<BrokerId, BrokerId>, int> inherited;
  std::map<BrokerId, int> held;
  for (const std::vector<BrokerId>& replicas : plan.replicas) {
    ++inherited[{replicas[0], replicas[1]}];
    for (const BrokerId broker : replicas) ++held[broker];
  }

  ASSERT_EQ(inherited.size(), 30u);
  for (const auto& [brokers, count] : inherited) EXPECT_EQ(count, 2);
  for (const auto& [broker, count] : held) EXPECT_EQ(count, 30);
}

TEST(TopicRulesTest, Cm08_APartitionUsesAsManyRacksAsItCan) {
  for (const char* const letters : {"aabbcc", "aaaab", "abcd", "aaabc"}) {
    const std::string racks = letters;
    for (int16_t factor = 1; factor <= 4; ++factor) {
      const PartitionPlan plan = PlanTopic({"t", 30, factor}, {}, ContextWithRacks(racks));
      ASSERT_EQ(plan.replicas.size(), 30u);
      for (const std::vector<BrokerId>& replicas : plan.replicas) {
        std::set<char> used;
        for (const BrokerId broker : replicas) used.insert(racks[static_cast<size_t>(broker.value)]);
        EXPECT_EQ(used.size(), std::min(replicas.size(), std::set(racks.begin(), racks.end()).size())) << racks;
        EXPECT_EQ(std::ssize(std::set(replicas.begin(), replicas.end())), factor);
      }
    }
  }
}

TEST(TopicRulesTest, SmallTopicsGetDifferentLeaders) {
  ControllerContext context = ContextWithRacks("aaa");
  std::set<BrokerId> leaders;
  for (const char* const name : {"x", "y", "z"}) {
    const std::vector<BrokerId> replicas = PlanTopic({.name = name}, {}, context).replicas.at(0);
    context.assignments[{name, 0}] = replicas;
    leaders.insert(replicas.front());
  }
  EXPECT_EQ(leaders.size(), 3u);
}

TEST(TopicRulesTest, ANewPartitionWaitsForNoStoppingBroker) {
  const BrokerId stopping{0}, staying{1};
  ControllerContext context = ContextWithRacks("aa");
  context.shutting_down.insert(stopping);

  const Leadership first = ElectFirst({"t", 0}, {stopping, staying}, context).value_or(Leadership{});
  EXPECT_EQ(first.leader, staying);
  EXPECT_EQ(first.isr, std::vector{staying});
  EXPECT_EQ(ElectFirst({"t", 0}, {stopping}, context).value_or(Leadership{}).isr, std::vector{stopping});
}

TEST(TopicRulesTest, ATopicGetsThreeReplicasOrNone) {
  const PartitionPlan early = PlanTopic({.name = "t"}, {}, ContextWithRacks("aa"));
  EXPECT_EQ(early.error.code, KafkaError::kInvalidReplicationFactor);
  EXPECT_TRUE(early.lacks_brokers);
  EXPECT_EQ(PlanTopic({.name = "t"}, {}, ContextWithRacks("aaaa")).replicas.at(0).size(), 3u);
}

TEST(TopicRulesTest, ATopicHasAsManyReplicasAsAWrittenMinIsr) {
  const ControllerContext context = ContextWithRacks("aaa");
  const NewTopicDefaults built_in{.config = SafeTopicDefaults()};
  const NewTopicDefaults written{.config = SafeTopicDefaults(), .written_min_isr = 2};
  EXPECT_TRUE(PlanTopic({"t", 1, 1}, built_in, context).error.ok());
  EXPECT_FALSE(PlanTopic({"t", 1, 1}, written, context).error.ok());
  EXPECT_FALSE(PlanTopic({.name = "t", .replicas = {{BrokerId{0}}}}, written, context).error.ok());
  EXPECT_FALSE(PlanTopic({"t", 1, 2, {{"min.insync.replicas", "3"}}}, built_in, context).error.ok());
  EXPECT_TRUE(PlanTopic({"t", 1, 1, {{"min.insync.replicas", "1"}}}, written, context).error.ok());
}

}  // namespace
}  // namespace slipstream
