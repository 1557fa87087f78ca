// Deletes what no moment of the last days needs. It only creates and deletes objects that a running backup never
// touches, so it may run anywhere, at any time.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <cstdint>
#include <vector>

#include "backup/catalog.h"

namespace slipstream {

struct PruneOptions {
  std::chrono::milliseconds keep{-1};  // -1: as the last run of the backup says
  // Objects are first noted, and deleted by a call after this time: a running restore may need them, and a wrong `keep`
  // can still be taken back.
  std::chrono::milliseconds grace = std::chrono::hours(24);
  bool dry_run = false;
};

struct PruneResult {
  Timestamp oldest;                         // the oldest moment that stays; -1: all stay
  uint64_t deleted = 0, deleted_bytes = 0;  // data objects
  uint64_t noted = 0, noted_bytes = 0;      // those that a later call deletes
  std::string note;                         // the object that says so; "": this call has written none
  bool keeps_more_than_note = false;        // nothing was done, since `note` is an earlier one that keeps less
};

// Blocks. Deletes nothing if the catalog is damaged (kDataLoss). kInvalidArgument: nobody has said how long to keep.
absl::StatusOr<PruneResult> PruneBackup(ObjectStore& store, const PruneOptions& options);

struct ObjectNeeds {
  std::vector<StoredObject> needed, unneeded;  // data objects that the catalog names
  std::vector<int64_t> unneeded_states;
};
// Returns which objects the moment of state `horizon` and all later ones need. 0: all moments. kDataLoss: the catalog
// has lost entries that these moments need.
absl::StatusOr<ObjectNeeds> FindNeeds(const Catalog& catalog, int64_t horizon);

}  // namespace slipstream
