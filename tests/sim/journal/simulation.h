// Simulates the logs of two log dirs, each with its journal. After each step it cuts the power of a copy of the disk,
// and checks a start from that copy. Some seeds also kill the process within a step or a start, and then restart it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/random.h"
#include "tests/sim/trace.h"

namespace slipstream::sim {

struct JournalSimOptions {
  int32_t segment_bytes = 0;
  uint64_t ring_bytes = 0;
  Ratio journal_works;  // after a step; if it lags, its ring is full

  static JournalSimOptions Draw(uint64_t seed);
  std::string ToString() const;
};

struct JournalSimOutcome {
  std::optional<Violation> violation;
  std::vector<std::string> last_events;
  uint64_t power_cuts = 0;
  std::map<std::string, uint64_t> restores;  // cuts that left records only in a journal, by what came before them
  uint64_t hash = 0;

  void Add(const JournalSimOutcome& other);
  std::string ToString() const;
};

JournalSimOutcome SimulateJournals(uint64_t seed, const JournalSimOptions& options, bool echo);

}  // namespace slipstream::sim
