#include "tests/sim/cluster/simulation.h"

#include <gtest/gtest.h>

#include "log/io/log_writer.h"

namespace slipstream::cluster {
namespace {

TEST(ClusterSimulation, Inv28_TheSameSeedGivesTheSameHash) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const ClusterOptions options = ClusterOptions::Draw(seed);
    const Outcome once = SimulateCluster(seed, options), again = SimulateCluster(seed, options);
    EXPECT_FALSE(once.violation.has_value()) << "seed " << seed;
    EXPECT_GT(once.records, 0u) << "seed " << seed;
    EXPECT_EQ(once.hash, again.hash) << "seed " << seed;
  }
}

TEST(ClusterSimulation, Inv28_StrayLogsGiveTheSameHashToo) {
  for (const uint64_t seed : {20, 26, 40}) {
    const ClusterOptions options = ClusterOptions::Draw(seed, /*is_always_embedded=*/true);
    EXPECT_EQ(SimulateCluster(seed, options).hash, SimulateCluster(seed, options).hash) << "seed " << seed;
  }
}

// Runs the first seeds that `selects`, until their outcomes together `suffice`. Barriers change the timing of a seed,
// so it also runs without them.
void ExpectOfFirstSeeds(const auto& selects, const auto& suffice) {
  Outcome all;
  for (uint64_t seed = 1; seed <= 400 && !suffice(all); ++seed) {
    ClusterOptions options = ClusterOptions::Draw(seed);
    if (!selects(options)) continue;
    all.Add(SimulateCluster(seed, options));
    if (std::exchange(options.barrier_every, {}).count() > 0) all.Add(SimulateCluster(seed, options));
  }
  EXPECT_TRUE(suffice(all)) << all.ToString();
}

TEST(ClusterSimulation, Inv31_TheFirstSeedsRemoveTombstonesMarkersAndRecords) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.compacts && o.transactional_producers > 0; },
                     [](const Outcome& all) { return all.removed_tombstones > 0 && all.removed_markers > 0; });
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.delete_every.count() > 0; },
                     [](const Outcome& all) { return all.confirmed_deletions > 0; });
}

TEST(ClusterSimulation, TheFirstSeedsProveLeadership) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.barrier_every.count() > 0; },
                     [](const Outcome& all) { return all.proofs > 100; });
}

TEST(ClusterSimulation, Inv32_TheFirstSeedsKillAJoiningFollower) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.loses_joiner; },
                     [](const Outcome& all) { return all.lost_joiners > 0; });
}

TEST(ClusterSimulation, El20_El21_TheFirstSeedsReplaceTroubledLeaders) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.ends_with_leader_trouble; },
                     [](const Outcome& all) { return all.hung_replaced > 0 && all.cut_off_replaced > 0; });
}

TEST(ClusterSimulation, El22_TheFirstSeedsPassOverAHungFollower) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.ends_with_leader_trouble; },
                     [](const Outcome& all) { return all.hung_passed_over > 0; });
}

TEST(ClusterSimulation, Inv18_TheFirstSeedsRecoverFromWithinASegment) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.power_at_flush_every.count() > 0; },
                     [](const Outcome& all) { return all.recoveries_in_segments > 0; });
}

TEST(ClusterSimulation, TheFirstSeedsStallAWriterUntilProduceIsRefused) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.stall_max > LogWriter::kStallMin; },
                     [](const Outcome& all) { return all.longest_stall > LogWriter::kStallMin; });
}

TEST(ClusterSimulation, Inv13_TheFirstSeedsReplayAStateAfterACrash) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.replays_states; },
                     [](const Outcome& all) { return all.replayed_states > 0; });
}

TEST(ClusterSimulation, El11_Cm09_TheFirstSeedsHaveEachMishap) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.mishap == Mishap::kWrongDirs; },
                     [](const Outcome& all) { return all.refused_elections > 0; });
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.mishap == Mishap::kStaleCopy; },
                     [](const Outcome& all) { return all.stale_copies > 0; });
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.mishap == Mishap::kLostStore; },
                     [](const Outcome& all) { return all.adoptions > 0 && all.left_out > 0; });
}

TEST(ClusterSimulation, Inv33_TheFirstSeedsHaveEachSituationInABurst) {
  constexpr size_t kFlaws = 6;
  const auto has_each_situation = [](const Outcome& all) {
    const BurstCounts& n = all.bursts;
    return std::min({n.duplicates, n.refusals, n.rolls, n.failed_writes, n.elections, n.transactional}) > 0 &&
           n.refused_flaws.size() == kFlaws && all.groups.batches_max >= 16 && all.groups.failed > 0;
  };
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.SendsBursts() && !o.flushes_each; }, has_each_situation);
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.flushes_each; },
                     [&](const Outcome& all) { return has_each_situation(all) && all.bursts.power_cuts > 0; });
}

TEST(ClusterSimulation, Inv34_TheFirstSeedsRepairEachKindOfDamage) {
  for (const bool is_embedded : {false, true}) {
    ExpectOfFirstSeeds(
        [&](const ClusterOptions& o) { return o.Damages() && !o.compacts && o.is_embedded == is_embedded; },
        [](const Outcome& all) {
          const DamageCounts& n = all.damage;
          return std::ranges::min(n.segments) > 0 && n.repairs > 0 && n.deaths_in_repairs > 0;
        });
  }
}

TEST(ClusterSimulation, Inv34_TheFirstSeedsCopyADamagedCompactedLogAgain) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.Damages() && o.compacts; },
                     [](const Outcome& all) { return all.damage.copies > 0; });
}

TEST(ClusterSimulation, El24_TheFirstSeedsReassignBesideKnownDamage) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.Damages() && o.reassign_every.count() > 0; },
                     [](const Outcome& all) { return all.damage.held_reassignments > 0; });
}

TEST(ClusterSimulation, TheFirstSeedsHaveEachFaultOfAController) {
  ExpectOfFirstSeeds([](const ClusterOptions& o) { return o.store_fails.part > 0; },
                     [](const Outcome& all) { return all.failed_stores > 0; });
  ExpectOfFirstSeeds(
      [](const ClusterOptions& o) { return o.old_store_every.count() > 0 && o.lease_expires_every.count() > 0; },
      [](const Outcome& all) { return all.late_replies > 0 && all.wrong_stores > 0; });
}

}  // namespace
}  // namespace slipstream::cluster
