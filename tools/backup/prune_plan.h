// Decides which restore points a prune marks, and which it deletes. Pure.
//
// A horizon marks the restore points before that of one state. It is carried out once it is old enough, and only if
// every prune since has agreed with it. So a wrong `keep` or a wrong clock can still be corrected.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "tools/backup/restore_point.h"

namespace slipstream {

inline constexpr std::chrono::hours kGraceByDefault{24}, kGraceForMostRestorePoints{7 * 24};

struct Horizon {
  int64_t state = 0;
  Timestamp time;        // when it was written; -1: it cannot be read
  int64_t entry = 0;     // the newest one then; 0: not known
  int64_t keep_ms = -1;  // of the prune that wrote it; -1: not known
  bool is_held = false;  // its prune has said that it waits a week, however many restore points come meanwhile
};

// What a backup has. All lists are in the order of their numbers.
struct PruneFacts {
  std::vector<RestorePointSummary> restore_points;
  std::vector<int64_t> states;
  int64_t oldest_state = 0, newest_entry = 0;  // as Catalog has them
  std::vector<Horizon> horizons;               // after `oldest_state`
  Timestamp now;
};

struct PrunePlan {
  std::vector<int64_t> withdrawn;  // horizons that `keep` or the clock contradicts
  std::optional<Horizon> added;
  // Afterwards the restore points before that of `oldest_state` are deleted,
  // and those before that of `horizon` are marked.
  int64_t oldest_state = 0, horizon = 0;
  size_t deleted = 0, marked = 0;  // the first of PruneFacts::restore_points, and those after them
  Timestamp oldest;                // the oldest restore point that `keep` needs; -1: the backup is younger than `keep`
  Timestamp deletion_at;  // when a prune may delete the first marked restore points; if `is_held`, the first held ones
  bool is_held = false;   // more than half of the restore points are marked, so they wait a week
};

// `keep`: -1 is for ever. `grace`: nullopt is a day, or a week for more than half of the restore points.
PrunePlan PlanPrune(const PruneFacts& facts, std::chrono::milliseconds keep,
                    std::optional<std::chrono::milliseconds> grace);

}  // namespace slipstream
