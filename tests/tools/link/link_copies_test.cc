#include "tools/link/promote/link_copies.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

constexpr BrokerId kLinkOfCopies{100};

TEST(IsLeavingPartition, TheRemovalOfAnotherReplicaDoesNotCount) {
  AssignedPartition partition;
  partition.partition = {"t", 0};
  partition.replicas = {kLinkOfCopies, BrokerId{1}, BrokerId{4}, BrokerId{3}};
  ClusterTopic topic;
  EXPECT_FALSE(IsLeavingPartition(kLinkOfCopies, topic, partition));
  topic.removing[0] = {BrokerId{3}};
  EXPECT_FALSE(IsLeavingPartition(kLinkOfCopies, topic, partition));
  topic.removing[0].push_back(kLinkOfCopies);
  EXPECT_TRUE(IsLeavingPartition(kLinkOfCopies, topic, partition));
  topic.removing.clear();
  partition.replicas = {BrokerId{1}};
  EXPECT_TRUE(IsLeavingPartition(kLinkOfCopies, topic, partition));
}

TEST(FindFollowerBehind, NamesTheLiveFollowerWithTheShortestLog) {
  const Offset end{10};
  InSyncReplicas replicas(kLinkOfCopies);
  replicas.Lead({{kLinkOfCopies, BrokerId{1}, BrokerId{2}, BrokerId{3}}, {kLinkOfCopies}, 0}, end, true, {});
  replicas.OnFetch(BrokerId{1}, end, end, {});
  replicas.OnFetch(BrokerId{2}, Offset{4}, end, {});
  const auto alive_up_to = [](int32_t last) { return [last](BrokerId broker) { return broker.value <= last; }; };
  EXPECT_EQ(FindFollowerBehind(replicas, end, alive_up_to(3)), BrokerId{3});  // it has never fetched
  EXPECT_EQ(FindFollowerBehind(replicas, end, alive_up_to(2)), BrokerId{2});
  EXPECT_EQ(FindFollowerBehind(replicas, end, alive_up_to(1)), std::nullopt);
}

}  // namespace
}  // namespace slipstream
