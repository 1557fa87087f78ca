// slipstream-sim: runs simulations by their seeds. A seed that fails fails again the same way.
#include <sys/epoll.h>
#include <sys/timerfd.h>

#include <chrono>
#include <cstdio>

#include "log/base/check.h"
#include "tests/sim/cluster/simulation.h"
#include "tests/sim/flush/simulation.h"
#include "tests/sim/journal/simulation.h"
#include "tests/sim/seeds.h"
#include "tests/sim/simulation.h"

namespace slipstream::sim {
namespace {

constexpr const char* kUsage =
    "usage: slipstream-sim [--cluster | --members | --damage | --flushes | --journals] --seed N [--count M]\n"
    "                      [--steps S] [--no-barriers] [--quiet | --events]\n"
    "  runs the simulations of the seeds N .. N+M-1, all of them; ends with 1 if any broke an invariant,\n"
    "  or if 300 or more had not every kind of move between lanes\n"
    "  --cluster: brokers of ours that lead, follow and elect; else one node that follows leaders of a model\n"
    "  --members: as --cluster, and each seed runs the library's Cluster and Member\n"
    "  --damage: as --cluster, and each seed damages files\n"
    "  --flushes: one log, whose flushes run beside its other work\n"
    "  --journals: the logs of two log dirs, with a power cut after each step\n"
    "  --no-barriers: no leader proves its leadership; proofs change the timing of all fetches of a seed\n";

constexpr uint64_t kSeedsWithAllMoves = 300;

void PrintSeed(uint64_t seed, const Options& options, const Outcome& outcome) {
  std::printf(
      "seed %llu: %s\nseed %llu: %llu events in %lld ms, %llu records, %llu truncations, %llu unclean elections, %d "
      "processes, hash %016llx\n  lane moves: %s\n",
      static_cast<unsigned long long>(seed), options.ToString().c_str(), static_cast<unsigned long long>(seed),
      static_cast<unsigned long long>(outcome.events), static_cast<long long>(outcome.virtual_time.count()),
      static_cast<unsigned long long>(outcome.records), static_cast<unsigned long long>(outcome.truncations),
      static_cast<unsigned long long>(outcome.unclean_elections), outcome.processes,
      static_cast<unsigned long long>(outcome.hash), outcome.lane_moves.ToString().c_str());
}

struct Totals {
  uint64_t seeds = 0, failed = 0, records = 0, truncations = 0, unclean = 0, processes = 0, hash = 0;
  LaneMoves lane_moves;

  void Add(const Outcome& outcome) {
    ++seeds;
    if (outcome.violation) ++failed;
    records += outcome.records;
    truncations += outcome.truncations;
    unclean += outcome.unclean_elections;
    processes += static_cast<uint64_t>(outcome.processes);
    hash = hash * 31 + outcome.hash;
    lane_moves.Add(outcome.lane_moves);
  }
  void Print(double seconds) const {
    std::printf(
        "%llu seeds in %.1f s, %llu failed: %llu records, %llu truncations, %llu unclean elections, %llu processes, "
        "hash %016llx\nlane moves: %s\n",
        static_cast<unsigned long long>(seeds), seconds, static_cast<unsigned long long>(failed),
        static_cast<unsigned long long>(records), static_cast<unsigned long long>(truncations),
        static_cast<unsigned long long>(unclean), static_cast<unsigned long long>(processes),
        static_cast<unsigned long long>(hash), lane_moves.ToString().c_str());
  }
};

int Main(int argc, char** argv) {
  SeedFlags flags;
  bool is_cluster = false, has_members = false, has_only_flushes = false, lacks_barriers = false, has_damage = false;
  bool has_journals = false;
  uint64_t steps = Length{}.steps;
  if (!ParseFlags(argc, argv, flags,
                  {{"--cluster", &is_cluster},
                   {"--members", &has_members},
                   {"--damage", &has_damage},
                   {"--flushes", &has_only_flushes},
                   {"--journals", &has_journals},
                   {"--no-barriers", &lacks_barriers}},
                  {{"--steps", &steps}})) {
    std::fputs(kUsage, stderr);
    return 2;
  }
  TellSeedWhenFatal();
  if (has_only_flushes) return RunSeeds(flags, "logs", SimulateFlushes);
  if (has_journals) return RunSeeds(flags, "nodes", SimulateJournals);
  const auto draw_cluster = [&](uint64_t seed) {
    cluster::ClusterOptions options = cluster::ClusterOptions::Draw(seed, has_members);
    while (has_damage && !options.Damages())
      options = cluster::ClusterOptions::Draw(seed += uint64_t{1} << 32, has_members);
    if (lacks_barriers) options.barrier_every = {};
    return options;
  };
  if (is_cluster || has_members || has_damage)
    return RunSeeds(flags, "clusters", cluster::SimulateCluster, draw_cluster);
  const auto began = std::chrono::steady_clock::now();
  Totals totals;
  for (uint64_t seed = flags.seed; seed < flags.seed + flags.count; ++seed) {
    NoteSeed(seed);
    const Options options = Options::Draw(seed);
    const Outcome outcome = Simulate(seed, options, {.steps = steps}, flags.events);
    totals.Add(outcome);
    if (outcome.violation) {
      PrintFailure(seed, options, outcome, /*whole=*/totals.failed == 1 && !flags.events);
    } else if (!flags.quiet) {
      PrintSeed(seed, options, outcome);
    }
  }
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  totals.Print(took.count());
  if (totals.seeds >= kSeedsWithAllMoves && !totals.lane_moves.AllKinds()) {
    std::puts("a kind of move between lanes never came: what it could break was not looked at");
    return 1;
  }
  return totals.failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace slipstream::sim

// Asio looks for events before each handler. A simulation has no descriptor, and the system call would take half of its
// time.
extern "C" int epoll_wait(int /*epoll*/, epoll_event* /*events*/, int /*events_max*/, int timeout) {
  SLIP_CHECK_EQ(timeout, 0);
  return 0;
}

// All timers of Asio are AsyncEvents here, which never expire.
extern "C" int timerfd_settime(int /*timer*/, int /*flags*/, const itimerspec* /*time*/, itimerspec* /*old*/) noexcept {
  return 0;
}

int main(int argc, char** argv) { return slipstream::sim::Main(argc, argv); }
