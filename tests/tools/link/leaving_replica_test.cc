#include "tools/link/promote/leaving_replica.h"

#include <absl/algorithm/container.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace slipstream {
namespace {

using BrokerList = std::vector<BrokerId>;
constexpr BrokerId kLeavingBroker{100};

BrokerList BrokersWithout(BrokerList some, const BrokerList& others) {
  std::erase_if(some, [&others](BrokerId broker) { return absl::c_linear_search(others, broker); });
  return some;
}

// One partition at the strictest controller: a reassignment ends only when all its replicas are in sync.
struct ReassignedPartition {
  BrokerList replicas, isr, adding = {}, removing = {};

  void Reassign(const BrokerList& target) {
    if (target.empty()) {
      replicas = BrokersWithout(replicas, adding);
      isr = BrokersWithout(isr, adding);
      adding = removing = {};
      return;
    }
    const BrokerList added = BrokersWithout(target, replicas), removed = BrokersWithout(replicas, target);
    if (!added.empty()) adding = added;
    if (!removed.empty()) removing = removed;
    replicas = target;
    replicas.insert(replicas.end(), removed.begin(), removed.end());
    Complete();
  }

  void CatchUp(const BrokerList& down) {
    isr = BrokersWithout(replicas, down);
    Complete();
  }

  void Complete() {
    const BrokerList staying = BrokersWithout(replicas, removing), in_sync = BrokersWithout(isr, removing);
    if (!BrokersWithout(staying, in_sync).empty() || !BrokersWithout(adding, in_sync).empty()) return;
    *this = {staying, in_sync};
  }
};

TEST(LeavingReplica, LeavesWhileBrokersAreDownAndKeepsTheirPlaces) {
  const BrokerId one{1}, two{2}, three{3};
  const BrokerList wanted{three, one, two}, all{kLeavingBroker, three, one, two};
  // A copy, somebody else's topics that get replacements, and a topic that a failback is still taking over.
  const std::vector<ReassignedPartition> starts = {{all, {kLeavingBroker}},
                                                   {{kLeavingBroker, three, one}, {kLeavingBroker}},
                                                   {{kLeavingBroker, one}, {kLeavingBroker}},
                                                   {all, {kLeavingBroker}, {kLeavingBroker}}};
  const std::vector<BrokerList> downs = {{}, {one}, {two}, {three}, {one, two}, {two, three}};
  for (const ReassignedPartition& start : starts) {
    for (const BrokerList& down : downs) {
      for (const int catches_up_at : {0, 1, 3}) {
        ReassignedPartition partition = start;
        for (int round = 0;; ++round) {
          ASSERT_LT(round, 10) << "it does not end";
          if (round >= catches_up_at) partition.CatchUp(down);
          const LeavingReplica leaving{kLeavingBroker, partition.replicas,          partition.isr, partition.adding,
                                       wanted,         BrokersWithout(wanted, down)};
          if (leaving.is_done()) break;
          if (const auto next = leaving.NextReassignment()) partition.Reassign(*next);
          ASSERT_FALSE(partition.isr.empty());
          ASSERT_TRUE(BrokersWithout(partition.removing, {kLeavingBroker}).empty()) << "nobody is left out for long";
        }
        EXPECT_EQ(partition.isr.size(), wanted.size() - down.size());
        partition.CatchUp({});
        EXPECT_EQ(partition.replicas, wanted);
        EXPECT_TRUE(partition.adding.empty() && partition.removing.empty());
      }
    }
  }
}

TEST(LeavingReplica, ALateRequestCostsNoReplica) {
  const BrokerId one{1}, two{2}, three{3};
  const BrokerList wanted{two, one, three};
  ReassignedPartition partition{wanted, {three}, {one, two}};
  partition.Reassign({one, three});
  for (int round = 0;; ++round) {
    ASSERT_LT(round, 10) << "it does not end";
    const LeavingReplica leaving{kLeavingBroker, partition.replicas, partition.isr, partition.adding, wanted,
                                 {three},        partition.removing};
    if (leaving.is_done()) break;
    partition.Reassign(leaving.NextReassignment().value());
  }
  partition.CatchUp({});
  EXPECT_EQ(partition.replicas, wanted);
  EXPECT_TRUE(partition.adding.empty() && partition.removing.empty());
}

TEST(LeavingReplica, KeepsTheReassignmentOfSomebodyElse) {
  const BrokerList theirs{BrokerId{1}, BrokerId{4}}, wanted{BrokerId{1}, BrokerId{3}};
  const LeavingReplica leaving{kLeavingBroker, theirs, theirs, {}, wanted, wanted};
  EXPECT_TRUE(leaving.is_done());
  EXPECT_EQ(leaving.NextReassignment(), std::nullopt);
}

}  // namespace
}  // namespace slipstream
