// Tracks which mirror of a group has each partition, and reports a partition that two mirrors have.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/mirror/world.h"

namespace slipstream::mirror_sim {

class OwnerCheck {
 public:
  // `world` outlives this. `overlap_max`: two mirrors that are awake must not have a partition for this long.
  OwnerCheck(World& world, std::chrono::milliseconds overlap_max);

  void Look();  // call it at each request
  // Returns true if the request that is handled now was not sent under the partition's latest assignment.
  bool IsFromFormerOwner(int32_t log) const;
  // Names a partition of the source that does not run on exactly one mirror; "": there is none.
  std::string FindUnsettled() const;

 private:
  struct Owned {
    uint32_t holders = 0;            // a bit for each machine
    const Process* owner = nullptr;  // the latest one
    std::chrono::steady_clock::time_point since;
    std::optional<std::chrono::milliseconds> overlaps_since;
  };

  World& world_;
  const std::chrono::milliseconds overlap_max_;
  std::vector<Owned> logs_;
};

}  // namespace slipstream::mirror_sim
