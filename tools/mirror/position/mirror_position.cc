#include "tools/mirror/position/mirror_position.h"

#include "log/base/check.h"

namespace slipstream {

void MirrorPosition::CheckInvariants() const {
  const bool knows_epoch = last_epoch >= LeaderEpoch{0};
  if (breaks_pairs) SLIP_CHECK(is_jump);
  if (may_double || doubled != 0 || has_own_behind) SLIP_CHECK(breaks_pairs);
  if (has_gap) SLIP_CHECK(!knows_epoch);
  if (gap_start >= Offset{0}) SLIP_CHECK(is_jump);
  if (is_empty) SLIP_CHECK(!knows_epoch && !breaks_pairs);
  if (question == OpenQuestion::kAhead)
    SLIP_CHECK(is_jump && (ahead_from < target_end || unproven_from >= Offset{0} || has_expired()));
}

void AddRange(OffsetRange range, std::vector<OffsetRange>& ranges) {
  if (!ranges.empty() && ranges.back().to == range.from)
    ranges.back().to = range.to;
  else
    ranges.push_back(range);
}

}  // namespace slipstream
