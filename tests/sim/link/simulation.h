// One simulation of a link: it copies under faults, and is then promoted under faults. Once these have ended, the
// promote must succeed, and the target's own brokers must have all that it promised.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/link/options.h"
#include "tests/sim/trace.h"

namespace slipstream::link_sim {

struct Outcome {
  std::optional<sim::Violation> violation;
  std::vector<std::string> last_events;
  uint64_t hash = 0, events = 0;  // INV-28: the same seed and build give the same hash
  uint64_t records = 0, links = 0, seconds = 0;
  // Promotes that have ended with 0; that have failed before and after the point of no return; and that have ended with
  // 0 while a broker was lost.
  uint64_t promoted = 0, refused = 0, interrupted = 0, without_broker = 0;

  void Add(const Outcome& other);  // its numbers
  std::string ToString() const;
};

Outcome SimulateLink(uint64_t seed, const LinkOptions& options, bool echo = false);

}  // namespace slipstream::link_sim
