// One simulation of a cluster: brokers of ours that lead, follow and elect, first with every fault that the seed drew,
// then with none: all replicas must become equal (INV-30).
#pragma once

#include "tests/sim/cluster/burst_checks.h"
#include "tests/sim/cluster/damage_counts.h"
#include "tests/sim/cluster/options.h"
#include "tests/sim/sim_queue.h"
#include "tests/sim/trace.h"

namespace slipstream::cluster {

struct Outcome {
  std::optional<sim::Violation> violation;
  std::vector<std::string> last_events;
  uint64_t hash = 0, events = 0;  // INV-28: the same seed and build give the same hash
  uint64_t records = 0, elections = 0, excuses = 0, processes = 0;
  uint64_t removed_tombstones = 0, removed_markers = 0, confirmed_deletions = 0, copied_again = 0;
  uint64_t lost_joiners = 0;  // followers that died when they were about to join the ISR
  uint64_t refused_elections = 0, stale_copies = 0, adoptions = 0, left_out = 0;  // see Mishaps::Counts
  uint64_t recoveries_in_segments = 0;  // of logs, from a snapshot in the middle of a segment
  uint64_t failed_stores = 0, late_replies = 0, wrong_stores = 0;  // see Controllers::Counts
  uint64_t replayed_states = 0;
  uint64_t proofs = 0;                               // of leadership
  uint64_t hung_replaced = 0, cut_off_replaced = 0;  // leaders, after all other faults
  uint64_t hung_passed_over = 0;                     // followers that the leader has needed to commit
  std::chrono::milliseconds longest_stall{0};        // of a write, when a broker asked its writer
  std::chrono::milliseconds virtual_time{0};
  BurstCounts bursts;
  DamageCounts damage;
  sim::GroupedWrites groups;

  void Add(const Outcome& other);  // its numbers
  std::string ToString() const;
};

Outcome SimulateCluster(uint64_t seed, const ClusterOptions& options, bool echo = false);

}  // namespace slipstream::cluster
