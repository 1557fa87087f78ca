// slipstream-mirror-sim: runs simulations of mirrors by their seeds. A program of its own, because it replaces the
// system's clocks.
#include <cstdio>

#include "tests/sim/mirror/simulation.h"
#include "tests/sim/seeds.h"

namespace {

constexpr const char* kUsage =
    "usage: slipstream-mirror-sim [--sharing | --rewinds | --failover | --failback] --seed N [--count M]\n"
    "                             [--quiet | --events]\n"
    "  runs the simulations of the seeds N .. N+M-1, all of them; ends with 1 if any broke a rule\n"
    "  --sharing: two or three mirrors share the partitions, and topics appear, grow and change their settings\n"
    "  --rewinds: a group is rewound and moves to the target, also with a mirror in the other direction\n"
    "  --failover: producers move to the target during an outage or a pause, and then the source returns\n"
    "  --failback: clusters crash and records expire, and after each failover the mirror is reversed\n";

}  // namespace

int main(int argc, char** argv) {
  slipstream::sim::SeedFlags flags;
  bool is_sharing = false, has_rewinds = false, has_failover = false, has_failback = false;
  if (!slipstream::sim::ParseFlags(argc, argv, flags,
                                   {{"--sharing", &is_sharing},
                                    {"--rewinds", &has_rewinds},
                                    {"--failover", &has_failover},
                                    {"--failback", &has_failback}})) {
    std::fputs(kUsage, stderr);
    return 2;
  }
  slipstream::sim::TellSeedWhenFatal();
  if (has_failback) return slipstream::sim::RunSeeds(flags, "failbacks", slipstream::mirror_sim::SimulateFailback);
  if (has_failover) return slipstream::sim::RunSeeds(flags, "failovers", slipstream::mirror_sim::SimulateFailover);
  if (has_rewinds) return slipstream::sim::RunSeeds(flags, "rewound groups", slipstream::mirror_sim::SimulateRewinds);
  if (is_sharing) return slipstream::sim::RunSeeds(flags, "groups of mirrors", slipstream::mirror_sim::SimulateSharing);
  return slipstream::sim::RunSeeds(flags, "pairs of clusters", slipstream::mirror_sim::SimulateMirrors);
}
