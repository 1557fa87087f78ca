// Decides what its leader's tombstone bound means for a follower. Pure. broker/README.md says why the rules hold.
#pragma once

#include <optional>

#include "log/base/offset.h"

namespace slipstream {

struct FollowerLog {
  Offset start, end;
  Offset bound, compacted;  // its TombstoneState::bound, and its compacted_offset()
  // Where the oldest open transaction begins, if its records may have come from another leader.
  std::optional<Offset> inherited_transaction = {};
};

// Both: `leader_bound` is -1 if the leader keeps none.

// Returns the offset from which the log must be copied again, because the leader may have removed a tombstone or a
// marker that those records need. nullopt: the log can be continued, which always holds in the ISR.
std::optional<Offset> MustCopyAgainFrom(const FollowerLog& log, Offset leader_bound);

// Returns the follower's own bound from now on. REQUIRES: the log can be continued.
Offset NextTombstoneBound(const FollowerLog& log, Offset leader_bound);

}  // namespace slipstream
