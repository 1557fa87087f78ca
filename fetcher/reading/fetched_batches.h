// Looks at the batches that a leader has sent. Pure.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <optional>
#include <vector>

#include "log/record/record.h"
#include "log/record/record_batch.h"

namespace slipstream {

inline constexpr size_t kOpenedBatchBytesMax = size_t{1} << 30;  // after decompression

// Returns why a walk over `records` has ended; OK: the next fetch continues after it. kUnimplemented: they begin with
// message format 0 or 1, and the error names the offsets and the remedy. kDataLoss: they are damaged.
absl::Status CheckFetched(ByteSpan records, const BatchWalker& walker);
absl::Status CheckCrc(const RecordBatchView& batch);  // kDataLoss: it is wrong

// Returns true if compaction has removed offsets from `expected` up to the end of the batch.
inline bool LacksOffsets(const RecordBatchView& batch, Offset expected) {
  return batch.base_offset() > expected || batch.record_count() <= batch.last_offset_delta();
}

// The same, but not for the empty batches that `promote` appends, which never had records. Unlike a batch that
// compaction has emptied, they have no timestamp.
inline bool ShowsRemovedRecords(const RecordBatchView& batch, Offset expected) {
  const bool is_of_promote = batch.record_count() == 0 && batch.last_offset_delta() == 0 && batch.producer_id() >= 0 &&
                             batch.max_timestamp() < Timestamp{0};
  return is_of_promote ? batch.base_offset() > expected : LacksOffsets(batch, expected);
}
inline bool ShowsRemovedRecords(ByteSpan batches, Offset expected) {
  for (BatchWalker walker(batches); walker.Next(); expected = walker.batch().next_offset())
    if (ShowsRemovedRecords(walker.batch(), expected)) return true;
  return false;
}

// Returns true if the source's cleaner has rewritten the batch.
inline bool WasCleaned(const RecordBatchView& batch) {
  return LacksOffsets(batch, batch.base_offset()) || batch.has_delete_horizon();
}

// Calls `visit` for each record of the batch from offset `from` on, in order. `storage` gets what has to be
// decompressed.
absl::Status ForEachRecord(const RecordBatchView& batch, Offset from, std::vector<std::byte>& storage,
                           const std::function<void(const Record&)>& visit);

// Returns the batch without its records below `from`, for sources that build new batches for each fetch.
// With `to` it also lacks those from there on. REQUIRES: `from` lies within the batch, and `to` after it.
absl::StatusOr<std::vector<std::byte>> CutBatch(const RecordBatchView& batch, Offset from,
                                                std::optional<Offset> to = std::nullopt);

}  // namespace slipstream
