// Finds the records that the next moments need, and that the store has lost.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "backup/catalog.h"

namespace slipstream {

struct LostRange {
  StoredRange range;
  std::string why;  // names the object
};

// Returns true if the partition's next moments need the range.
bool BelongsToTail(const StoredRange& range, const PartitionTail& tail);

// Compares the catalog with a listing, and confirms each loss by asking for the object. `reads_records`: also reads
// each range, which alone shows changed bytes. The ranges of a partition are in offset order. Blocks.
absl::StatusOr<std::vector<LostRange>> FindLostRanges(ObjectStore& store, bool reads_records);

}  // namespace slipstream
