// Finds the records that the next restore points need, and that the store has lost.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "tools/backup/catalog.h"

namespace slipstream {

struct LostRange {
  TopicPartition partition;
  BranchId branch = 0;
  OffsetRange offsets;
  std::string why;  // names the object
};

// Returns true if the partition's next restore points need the range.
bool BelongsToTail(const LostRange& range, const PartitionTail& tail);

// Compares the catalog with its tails and with a listing, and confirms each lost object by asking for it.
// Also reads the ranges of the objects that are known to be `damaged`. The result is in offset order. `listed` gets the
// listing. Blocks.
absl::StatusOr<std::vector<LostRange>> FindLostRanges(const Catalog& catalog, const DamagedObjects& damaged,
                                                      std::vector<StoredObject>& listed);
// Does the same for the ranges that one restore point needs, and reads only those of objects that the listing lacks.
absl::StatusOr<std::vector<LostRange>> FindLostRangesOf(const Catalog& catalog, const RestorePoint& restore_point);

}  // namespace slipstream
