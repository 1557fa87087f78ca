// Finds the restore points that lack records because the store has lost ranges or entries.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "tools/backup/catalog.h"

namespace slipstream {

// Offsets of each branch. Pure.
class BranchOffsets {
 public:
  void Add(const StoredRange& range);

  // These look at the offsets that a restore of the restore point reads.
  bool HasAllOf(const RestorePoint& restore_point) const;
  bool HasAnyOf(const RestorePoint& restore_point) const;

 private:
  // Returns the first stretch of the branch that ends after `offset`; nullptr: there is none.
  const OffsetRange* FindAfter(BranchId branch, Offset offset) const;

  absl::flat_hash_map<BranchId, std::vector<OffsetRange>> stretches_;  // rising; neighbours are joined
};

struct StoreLosses {
  BranchOffsets named, lost;             // all ranges of the catalog, and those that cannot be read
  std::set<int64_t> entries_of_objects;  // that name a damaged object
  std::map<int64_t, int64_t> entries;    // that are lost: the first of a series, by its last
};

// Returns the entries of these restore points, from entry `oldest` on. It reads the states, and the entries only where
// damage begins or ends. So a whole restore point between two spoiled states counts as spoiled. Blocks.
absl::StatusOr<std::set<int64_t>> FindSpoiledRestorePoints(const Catalog& catalog, int64_t oldest,
                                                           const StoreLosses& losses);

}  // namespace slipstream
