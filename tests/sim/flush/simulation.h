// Simulates one log. Appends, rolls, truncations, new leader epochs, failing write-back and power cuts happen wherever
// a flush or a SyncUpTo waits for the disk without holding the log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/random.h"
#include "tests/sim/trace.h"

namespace slipstream::sim {

struct FlushOptions {
  int32_t segment_bytes = 0;
  int64_t flush_bytes_max = 0;  // a flush of this many bytes writes a producer snapshot
  Ratio act_at_pause, piece_fails;
  bool has_journal = false;

  static FlushOptions Draw(uint64_t seed);
  std::string ToString() const;
};

struct FlushOutcome {
  std::optional<Violation> violation;
  std::vector<std::string> last_events;
  uint64_t flushes = 0, syncs = 0, power_cuts = 0, failed_pieces = 0;
  uint64_t restores = 0;  // power cuts that left records only in the journal
  uint64_t rolls = 0, truncations = 0, epochs = 0,
           overlaps = 0;  // during a flush or sync; the last counts others that begin
  uint64_t hash = 0;

  void Add(const FlushOutcome& other);
  std::string ToString() const;
};

FlushOutcome SimulateFlushes(uint64_t seed, const FlushOptions& options, bool echo);

}  // namespace slipstream::sim
