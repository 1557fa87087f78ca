#include "tools/link/topics/replica_placer.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace slipstream {
namespace {

using Replicas = ReplicaPlacer::Replicas;
constexpr BrokerId kThisLink{100}, kOtherLink{101}, kPassiveBroker{102};

// The hosts 0, 1, ..., two links and a passive broker.
struct PlacementCase {
  int32_t hosts = 0, racks = 0;  // 0 racks: no broker names one
  unsigned down = 0;             // a bit for each host

  std::string RackOf(BrokerId host) const { return racks == 0 ? "" : absl::StrCat(host.value * racks / hosts); }
  bool IsHost(BrokerId broker) const { return broker.value < hosts; }
  bool IsAlive(BrokerId broker) const { return !IsHost(broker) || (down >> broker.value & 1U) == 0; }
  ReplicaPlacer Placer() const {
    std::vector<PlacedBroker> brokers = {{kThisLink, "", true, PlacedBroker::Kind::kLink},
                                         {kOtherLink, "own", true, PlacedBroker::Kind::kLink},
                                         {kPassiveBroker, "far", false, PlacedBroker::Kind::kPassive}};
    for (BrokerId id{0}; IsHost(id); ++id.value) brokers.push_back({id, RackOf(id), IsAlive(id)});
    return ReplicaPlacer(std::move(brokers));
  }
};

// Each cluster of up to five hosts in up to three racks, with any of them down but not all.
void ForEachPlacementCase(const std::function<void(const PlacementCase&)>& check) {
  for (int32_t hosts = 1; hosts <= 5; ++hosts)
    for (int32_t racks = 0; racks <= std::min(hosts, 3); ++racks)
      for (unsigned down = 0; down + 1 < 1U << hosts; ++down) {
        SCOPED_TRACE(absl::StrCat(hosts, " hosts, ", racks, " racks, down: ", down));
        check({hosts, racks, down});
      }
}

void ExpectDifferentHosts(const PlacementCase& cluster, const Replicas& replicas, size_t asked) {
  EXPECT_EQ(replicas.size(), std::min(asked, static_cast<size_t>(cluster.hosts)));
  EXPECT_EQ(std::set<BrokerId>(replicas.begin(), replicas.end()).size(), replicas.size());
  EXPECT_TRUE(std::ranges::all_of(replicas, [&](BrokerId replica) { return cluster.IsHost(replica); }));
}

// No host that was left out is a better choice than a replica.
void ExpectBestHosts(const PlacementCase& cluster, const Replicas& replicas) {
  std::map<std::string, int> in_rack;
  for (const BrokerId replica : replicas) ++in_rack[cluster.RackOf(replica)];
  for (BrokerId spare{0}; cluster.IsHost(spare); ++spare.value) {
    if (absl::c_linear_search(replicas, spare)) continue;
    for (const BrokerId replica : replicas) {
      const int surplus = in_rack[cluster.RackOf(replica)] - in_rack[cluster.RackOf(spare)];
      EXPECT_LE(surplus, 1);
      const bool is_as_good = surplus == 1 || cluster.RackOf(replica) == cluster.RackOf(spare);
      EXPECT_FALSE(is_as_good && cluster.IsAlive(spare) && !cluster.IsAlive(replica));
    }
  }
}

// Does what Kafka's controller does, and lets live replicas catch up.
void ReassignAsKafka(const PlacementCase& cluster, const Replicas& wanted, ForeignPartition& partition) {
  const auto remove = [&partition](const Replicas& some) {
    for (Replicas* const list : {&partition.replicas, &partition.isr})
      std::erase_if(*list, [&some](BrokerId each) { return absl::c_linear_search(some, each); });
    partition.adding = partition.removing = Replicas();
  };
  if (wanted.empty()) return remove(Replicas(partition.adding));
  partition.removing = partition.replicas;
  std::erase_if(partition.removing, [&wanted](BrokerId each) { return absl::c_linear_search(wanted, each); });
  for (const BrokerId each : wanted)
    if (!absl::c_linear_search(partition.replicas, each)) partition.adding.push_back(each);
  partition.isr = partition.replicas = wanted;
  partition.replicas.insert(partition.replicas.end(), partition.removing.begin(), partition.removing.end());
  std::erase_if(partition.isr, [&cluster](BrokerId each) { return !cluster.IsAlive(each); });
  const Replicas& awaited = partition.adding.size() < partition.removing.size() ? wanted : partition.adding;
  if (std::ranges::all_of(awaited, [&cluster](BrokerId each) { return cluster.IsAlive(each); }))
    remove(Replicas(partition.removing));
}

// Returns the replicas that the partition has or is heading for, once the link has nothing more to ask.
Replicas SendAwayUntilQuiet(const PlacementCase& cluster, ForeignPartition& partition, size_t turn) {
  for (int requests = 0; absl::c_linear_search(partition.replicas, kThisLink); ++requests) {
    const std::optional<Replicas> wanted = cluster.Placer().SendAway(partition, turn);
    if (!wanted) break;
    if (requests == 3) {
      ADD_FAILURE() << "the requests do not end";
      break;
    }
    ReassignAsKafka(cluster, *wanted, partition);
  }
  Replicas heading = partition.replicas;
  heading.resize(heading.size() - partition.removing.size());
  return heading;
}

TEST(ReplicaPlacer, NewPartitionsGoOverRacksAndRegisteredBrokers) {
  ForEachPlacementCase([](const PlacementCase& cluster) {
    const ReplicaPlacer placer = cluster.Placer();
    for (size_t count = 1; count <= 4; ++count) {
      for (size_t turn = 0; turn < 7; ++turn) {
        const Replicas replicas = placer.Fill({}, count, turn);
        ExpectDifferentHosts(cluster, replicas, count);
        ExpectBestHosts(cluster, replicas);
        EXPECT_TRUE(cluster.IsAlive(replicas.front()));
      }
    }
  });
}

TEST(ReplicaPlacer, EqualBrokersGetEqualShares) {
  for (const int32_t racks : {0, 2, 3, 6}) {
    for (size_t count = 1; count <= 3; ++count) {
      const ReplicaPlacer placer = PlacementCase{6, racks, 0}.Placer();
      std::map<BrokerId, size_t> leads, has;
      for (size_t turn = 0; turn < 12; ++turn) {
        const Replicas replicas = placer.Fill({}, count, turn);
        ++leads[replicas.front()];
        for (const BrokerId replica : replicas) ++has[replica];
      }
      for (BrokerId host{0}; host.value < 6; ++host.value) {
        EXPECT_EQ(leads[host], 2U) << racks << " racks";
        EXPECT_EQ(has[host], 2 * count) << racks << " racks";
      }
    }
  }
}

TEST(ReplicaPlacer, AForeignPartitionKeepsItsNumberWhoeverDies) {
  const std::vector<Replicas> placements = {{kThisLink},
                                            {kThisLink, BrokerId{0}},
                                            {BrokerId{0}, kThisLink},
                                            {kOtherLink, kThisLink},
                                            {kThisLink, BrokerId{0}, kOtherLink}};
  ForEachPlacementCase([&placements](const PlacementCase& cluster) {
    const PlacementCase earlier{cluster.hosts, cluster.racks, (1U << cluster.hosts) - 2};  // only host 0 was alive
    for (const Replicas& replicas : placements) {
      for (const bool was_begun : {false, true}) {
        const size_t turn = cluster.down;
        ForeignPartition partition{replicas, replicas, replicas.front()};
        if (was_begun) SendAwayUntilQuiet(earlier, partition, turn);
        const Replicas heading = SendAwayUntilQuiet(cluster, partition, turn);
        ExpectDifferentHosts(cluster, heading, replicas.size());
        EXPECT_TRUE(!absl::c_linear_search(replicas, BrokerId{0}) || absl::c_linear_search(heading, BrokerId{0}));
      }
    }
  });
}

TEST(ReplicaPlacer, ASuccessorGoesToTheRackThatIsMissing) {
  const Replicas replicas = {BrokerId{0}, kThisLink};
  const ReplicaPlacer placer = PlacementCase{3, 2, 0b100}.Placer();  // 0 and 1 share a rack
  EXPECT_EQ(placer.SendAway({replicas, replicas, BrokerId{0}}, 0), (Replicas{BrokerId{0}, BrokerId{2}}));
}

TEST(ReplicaPlacer, AnInSyncReplicaComesFirstWhileALinkLeads) {
  const ForeignPartition partition{
      {BrokerId{0}, BrokerId{1}, kThisLink}, {kThisLink, BrokerId{1}}, kThisLink, {}, {kThisLink}};
  EXPECT_EQ((PlacementCase{2, 0, 0b01}.Placer().SendAway(partition, 0)), (Replicas{BrokerId{1}, BrokerId{0}}));
}

TEST(ReplicaPlacer, CancelsOnlyWhatWaitsForALostBroker) {
  const auto next = [](const PlacementCase& cluster, BrokerId added) {
    const ForeignPartition partition{
        {BrokerId{0}, added, kThisLink}, {BrokerId{0}, kThisLink}, BrokerId{0}, {added}, {kThisLink}};
    return cluster.Placer().SendAway(partition, 0);
  };
  EXPECT_EQ(next({3, 0, 0b000}, BrokerId{1}), std::nullopt);
  EXPECT_EQ(next({3, 0, 0b110}, BrokerId{1}), std::nullopt);  // nobody can replace it
  EXPECT_EQ(next({3, 0, 0b010}, BrokerId{1}), Replicas());
  EXPECT_EQ(next({1, 0, 0}, BrokerId{1}), Replicas());  // unregistered
  EXPECT_EQ(next({3, 0, 0}, kOtherLink), std::nullopt);
}

TEST(ReplicaPlacer, KnowsLinksAndPassiveBrokersByTheirRegistration) {
  ClusterImage image(kThisLink);
  for (const BrokerId id : {BrokerId{0}, BrokerId{1}, kThisLink, kOtherLink, kPassiveBroker}) {
    RegisterBrokerRecord record;
    record.broker_id = id;
    record.fenced = id == BrokerId{1} || id == kPassiveBroker;
    if (id != kPassiveBroker) record.endpoints = {{.name = "BROKERS", .host = "inside", .port = 1}};
    if (id == kOtherLink) record.features.push_back({kLinkFeature, 0, 1});
    image.Apply(std::move(record));
  }
  EXPECT_THAT(ReplicaPlacer(image, kThisLink).Fill({}, 5, 0), ::testing::ElementsAre(BrokerId{0}, BrokerId{1}));
  EXPECT_THAT(LiveBrokerIds(image, kThisLink), ::testing::ElementsAre(BrokerId{0}));
  EXPECT_EQ(LiveBrokers(image, "BROKERS", kThisLink).size(), 1U);
}

}  // namespace
}  // namespace slipstream
