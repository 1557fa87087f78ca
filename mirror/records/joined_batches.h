// Joins batches that lie anywhere, compressed or not, by writing their records into new memory. Any thread may call
// these.
#pragma once

#include <absl/status/statusor.h>

#include <deque>
#include <span>
#include <vector>

#include "mirror/records/outgoing_records.h"

namespace slipstream {

// Returns how many bytes of batches may be joined. It leaves room for the records to grow: their offset deltas get
// longer.
inline size_t JoinableBytesOf(size_t joined_bytes_max) { return joined_bytes_max - joined_bytes_max / 10; }

// Writes the records from offset `from` on as one batch, or as several if they hold more than 8 MiB uncompressed.
// kDataLoss: they cannot be read. REQUIRES: the CRCs are right; all compressed batches have one codec.
absl::StatusOr<std::vector<OutgoingRecords>> WriteJoined(std::span<const RecordBatchView> batches, Offset from);

// Returns how many of the first batches that wait for the target are to be joined; 1: none. Small uncompressed ones
// always are, which costs less than their requests. `at_any_cost`: so are the others.
// REQUIRES: there is one; all came from PrepareRecords or JoinWaiting, of one partition and in order.
size_t CountJoinable(const std::deque<OutgoingRecords>& waiting, size_t joined_bytes_max, bool at_any_cost);

// Joins what CountJoinable has counted. Batches that are unreadable, or too large together, come back as they are.
std::vector<OutgoingRecords> JoinWaiting(std::span<const OutgoingRecords> batches, size_t joined_bytes_max);

}  // namespace slipstream
