// Decides where to continue when the fetch offset is outside the leader's log (FT-40). Pure.
#pragma once

#include <absl/strings/string_view.h>

#include "log/base/offset.h"

namespace slipstream {

struct OffsetReset {
  enum class Kind {
    kTruncate,  // the leader's log is shorter, after an unclean election: truncate to its end
    kKeep,      // the leader's log has grown meanwhile and contains our log end: continue there
    kRestart,   // the two logs have no offset in common: drop the copy and begin at the leader's log start
  };
  Kind kind = Kind::kKeep;
  Offset fetch_offset;  // where fetching goes on
  bool operator==(const OffsetReset&) const = default;
};

// The leader's log is [leader_start, leader_end), ours [log_start_offset, log_end_offset).
OffsetReset PlanOffsetReset(Offset leader_start, Offset leader_end, Offset log_start_offset, Offset log_end_offset);

// The offsets [from, to) that the leader no longer has. Empty for a new copy, which begins where the leader's log
// begins (PartitionLog::begun).
struct Gap {
  Offset from, to;
  // True: the copy had these records, and the leader has lost them all. False: the leader deleted them before they were
  // copied.
  bool copied = false;
  bool empty() const { return from >= to; }
  bool operator==(const Gap&) const = default;
};
// Returns what happened, such as "records were deleted at the source before they were copied".
absl::string_view CauseOf(const Gap& gap);
Gap GapOf(const OffsetReset& reset, Offset log_start_offset, Offset log_end_offset, bool new_copy);

}  // namespace slipstream
