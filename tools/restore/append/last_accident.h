// Tells the last accident of a topic from the deletions before it, for an append without --at and range.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>

#include "fetcher/client/record_set.h"
#include "tools/restore/append/append_request.h"

namespace slipstream {

// Three restore points of one life, in their order.
struct DeletionRestorePoints {
  size_t first = 0;   // the oldest one whose records can be appended
  size_t since = 0;   // the last one before the deletion
  size_t newest = 0;  // has the ends of the records
};

// Deletions in neighbouring restore points, and those of one wrong retention, are one accident.
struct LastAccident {
  size_t since = 0;  // the last restore point before it
  // The offsets that were deleted earlier: those that the topic's present retention would keep, and the others.
  int64_t older_kept = 0, older_expired = 0;
  std::string flag_for_all = {};  // chooses the accident and the kept ones
};

// Downloads older records, to compare their times with the retention.
absl::StatusOr<LastAccident> FindLastAccident(const AppendRequest& request, const RecordSets& lacking,
                                              DeletionRestorePoints restore_points);

}  // namespace slipstream
