// Rewrites a batch without some of its records, for compaction: with the same offsets, sequences, epochs and codec
// (LOG-148, LOG-149), and a new CRC. Pure.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "log/record/record_batch.h"

namespace slipstream {

struct KeptRecord {
  ByteSpan bytes;  // as encoded in the batch, its length included
  Timestamp timestamp;
};

// Replaces `out` with the batch that holds only the `kept` records, which are in their old order. `delete_horizon`
// replaces the base timestamp, which the records' timestamps are then relative to (LOG-04, LOG-158).
void RewriteBatch(const RecordBatchView& batch, std::span<const KeptRecord> kept,
                  std::optional<Timestamp> delete_horizon, std::vector<std::byte>& out);

// Replaces `out` with the bare header of the batch, which keeps its offsets and sequences.
void EmptyBatch(const RecordBatchView& batch, std::vector<std::byte>& out);

}  // namespace slipstream
