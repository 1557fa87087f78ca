// Deletes what no restore point of the last days needs. It only creates and deletes objects that a running backup never
// touches, so it may run anywhere, at any time. prune_plan.h decides which restore points go, and when.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <cstdint>
#include <optional>

#include "log/base/offset.h"
#include "tools/backup/store/object_store.h"

namespace slipstream {

struct PruneOptions {
  std::optional<std::chrono::milliseconds> keep = {};   // -1: for ever; nullopt: as the last run of the backup says
  std::optional<std::chrono::milliseconds> grace = {};  // as for PlanPrune
  bool dry_run = false;
};

// Restore points that follow each other, and the data objects that go with them.
struct PrunedPart {
  size_t restore_points = 0;
  Timestamp first, last;  // the times of these restore points; -1: there are none
  uint64_t objects = 0, bytes = 0;
};

struct PruneResult {
  std::chrono::milliseconds keep{-1};
  size_t restore_points = 0;  // before the prune
  Timestamp oldest;           // the oldest restore point that `keep` needs; -1: the backup is younger than `keep`
  PrunedPart deleted;
  PrunedPart marked;          // by this prune and earlier ones; they can still be restored
  Timestamp deletion_at;      // as in PrunePlan
  bool is_held = false;       // as in PrunePlan
  size_t withdrawn = 0;       // horizons of earlier prunes
  size_t unsealed_marks = 0;  // as in Catalog
  absl::Status failure;  // why `deleted` is empty, although the restore points are marked; some objects may be gone
};

// Blocks. kDataLoss: backup.json or a kept part of the catalog is damaged, and nothing is deleted. kInvalidArgument:
// nobody has said how long to keep.
absl::StatusOr<PruneResult> PruneBackup(ObjectStore& store, const PruneOptions& options);

// Returns how many restore points the prunes of other processes have marked, if PrunePlan::is_held; else 0. Blocks.
absl::StatusOr<size_t> CountHeldRestorePoints(ObjectStore& store);

}  // namespace slipstream
