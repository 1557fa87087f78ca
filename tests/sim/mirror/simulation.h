// One simulation of mirrors between two clusters: first with every fault that the seed drew, then with none. In the end
// the target must have all records, each once and in order, and a mirror that starts again must have nothing to do.
#pragma once

#include "tests/sim/mirror/options.h"
#include "tests/sim/trace.h"

namespace slipstream::mirror_sim {

struct Outcome {
  std::optional<sim::Violation> violation;
  std::vector<std::string> last_events;
  uint64_t hash = 0, events = 0;  // INV-28: the same seed and build give the same hash
  uint64_t records = 0, doubles = 0, repaired = 0, mirrors = 0, kills = 0, undecidable = 0;
  uint64_t failovers = 0, late_batches = 0;  // partitions whose producers have moved; the mirror's batches after theirs
  uint64_t failbacks = 0, saved = 0;         // partitions; their records that were never copied
  std::chrono::milliseconds virtual_time{0};

  void Add(const Outcome& other);  // its numbers
  std::string ToString() const;
};

Outcome SimulateMirrors(uint64_t seed, const MirrorOptions& options, bool echo = false);
// The same with mirrors that share the partitions, and topics that appear, grow and change their settings.
Outcome SimulateSharing(uint64_t seed, const SharingOptions& options, bool echo = false);
// The same with a group that is rewound and moves, and perhaps a mirror in the other direction.
Outcome SimulateRewinds(uint64_t seed, const RewindOptions& options, bool echo = false);
// One mirror outlives outages and pauses. During the last one producers move to the target.
Outcome SimulateFailover(uint64_t seed, const FailoverOptions& options, bool echo = false);
// Clusters crash, and records expire. After each failover the mirror is reversed.
Outcome SimulateFailback(uint64_t seed, const FailbackOptions& options, bool echo = false);

}  // namespace slipstream::mirror_sim
