// The order of a backup's restore points. Clocks jump, so the numbers of their entries give it, not their times. Pure.
// REQUIRES: `restore_points` are in that order.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "tools/backup/restore_point.h"

namespace slipstream {

// Allows for the clocks of two machines to differ by a minute.
bool IsInFuture(Timestamp time, Timestamp now);

// Returns the time for a new restore point. It rises even if the clock is corrected by seconds. After a larger step
// back it follows the clock: otherwise one wrong time in the future would stick to all later restore points.
Timestamp TimeOfNextRestorePoint(Timestamp last, Timestamp now);

// Returns for each restore point the latest time among it and those before it, leaving out times in the future; -1 if
// none is left. With `now` at 20, {10, 99, 12, 5, 14} gives {10, 10, 12, 12, 14}.
std::vector<Timestamp> TimesInOrder(std::span<const RestorePointSummary> restore_points, Timestamp now);

// Returns the restore point with exactly this time, or else the last one that is at or before it by TimesInOrder.
// Without a time it returns the newest one. nullptr: there is none.
const RestorePointSummary* RestorePointAt(std::span<const RestorePointSummary> restore_points,
                                          std::optional<Timestamp> time, Timestamp now);

// Returns how many restore points the entries up to this one have.
size_t RestorePointsUpTo(std::span<const RestorePointSummary> restore_points, int64_t entry);
// Returns how many come before the restore point of a state, which is the last of those.
size_t RestorePointsBeforeThatOf(std::span<const RestorePointSummary> restore_points, int64_t state);

}  // namespace slipstream
