// The order of a backup's moments. Clocks jump, so the numbers of their entries give it, not their times. Pure.
// REQUIRES: `moments` are in that order.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "backup/moment.h"

namespace slipstream {

// Allows for the clocks of two machines to differ by a minute.
bool IsInFuture(Timestamp time, Timestamp now);

// Returns the time for a new moment. It rises even if the clock is corrected by seconds. After a larger step back it
// follows the clock: otherwise one wrong time in the future would stick to all later moments.
Timestamp TimeOfNextMoment(Timestamp last, Timestamp now);

// Returns for each moment the latest time among it and those before it, leaving out times in the future; -1 if none is
// left. With `now` at 20, {10, 99, 12, 5, 14} gives {10, 10, 12, 12, 14}.
std::vector<Timestamp> TimesInOrder(std::span<const MomentSummary> moments, Timestamp now);

// Returns the moment with exactly this time, or else the last one that is at or before it by TimesInOrder. Without a
// time it returns the newest one. nullptr: there is none.
const MomentSummary* MomentAt(std::span<const MomentSummary> moments, std::optional<Timestamp> time, Timestamp now);

// Returns how many moments the entries up to this one have.
size_t MomentsUpTo(std::span<const MomentSummary> moments, int64_t entry);
// Returns how many come before the moment of a state, which is the last of those.
size_t MomentsBeforeThatOf(std::span<const MomentSummary> moments, int64_t state);

}  // namespace slipstream
