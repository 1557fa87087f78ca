// Joins and splits batches that lie anywhere, compressed or not, by writing their records into new memory. Any thread
// may call these.
#pragma once

#include <absl/status/statusor.h>

#include <list>
#include <span>
#include <vector>

#include "tools/mirror/records/outgoing_records.h"

namespace slipstream {

// Returns how many bytes of batches may be joined. It leaves room for the records to grow: their offset deltas get
// longer.
inline size_t JoinableBytesOf(size_t joined_bytes_max) { return joined_bytes_max - joined_bytes_max / 10; }

// Writes the records of `pending.rewrite` as one batch. They become several if they exceed the limits or hold more than
// 8 MiB uncompressed, and none if all are left out. kDataLoss: they cannot be read.
absl::StatusOr<std::vector<OutgoingRecords>> RewriteBatches(const OutgoingRecords& pending);

// Returns how many of the first batches that wait for the target are to be joined; 1: none. Small uncompressed ones
// always are, which costs less than their requests. `at_any_cost`: so are the others.
// REQUIRES: there is one; all are of one partition and in order.
size_t CountJoinable(const std::list<OutgoingRecords>& waiting, size_t joined_bytes_max, bool at_any_cost);

// Joins what CountJoinable has counted. Batches that are unreadable, or too large together, come back as they are.
std::vector<OutgoingRecords> JoinWaiting(std::span<const OutgoingRecords> batches, size_t joined_bytes_max);

}  // namespace slipstream
