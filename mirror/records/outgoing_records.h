// Turns the records of a fetch response into the batches that a Produce request may hold.
#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/status/statusor.h>

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "fetcher/client/fetched_batches.h"
#include "log/offset.h"
#include "log/record.h"
#include "log/record_batch.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {

// Neighbouring offsets of the source.
struct SourceRun {
  Offset first;
  int32_t count = 0;
};
using SourceRuns = absl::InlinedVector<SourceRun, 1>;

// Adds `count` offsets from `first` on. REQUIRES: they are above all others.
inline void AddToRuns(SourceRuns& runs, Offset first, int32_t count) {
  if (runs.empty() || runs.back().first + runs.back().count != first) runs.push_back({first, 0});
  runs.back().count += count;
}

// A batch for the target, and which part of the source it is.
struct OutgoingRecords {
  std::span<std::byte> batch;
  std::shared_ptr<void> memory;  // keeps `batch`
  SourceRuns source_runs;        // of its records, in order
  Offset source_next;            // after its last record at the source
  int32_t record_count = 0;
  LeaderEpoch source_epoch;  // of the batch that ends at source_next; -1: unknown
};

inline constexpr size_t kJoinedBytesMax = 512 << 10;  // of the batches to join; every broker accepts this by default

// What the target takes.
struct OutgoingLimits {
  size_t joined_bytes_max = kJoinedBytesMax;  // 0 joins nothing
  bool only_with_key = false;                 // leaves out records without a key, which compacted topics refuse
};

struct OutgoingResponse {
  std::vector<OutgoingRecords> batches;
  Offset next_offset;  // of the next fetch: after all batches of the response, copied or left out
  LeaderEpoch last_epoch;
  bool has_holes = false;  // compaction has removed offsets below next_offset
};

// Leaves out control batches, aborted transactions and records below `fetch_offset`. Large batches pass unopened: only
// their header changes. A batch is written again if it has offset gaps or log-append times, or begins below
// `fetch_offset`. Small batches are joined, because a Produce request holds one batch per partition. So are
// uncompressed ones of up to 256 KiB and 16 records. All this happens in the memory of the response, except with
// compressed batches.
//
// `frame` is the memory that data.records points into; it is written to. `previous_epoch`: of the batch before
// `fetch_offset`.
// kDataLoss: a batch is corrupt; kUnimplemented: a message format before 2.
absl::StatusOr<OutgoingResponse> PrepareRecords(const PartitionData& data, Offset fetch_offset,
                                                LeaderEpoch previous_epoch, const std::shared_ptr<void>& frame,
                                                const OutgoingLimits& limits = {});

// Joins small neighbours among batches that PrepareRecords has returned, of the same partition and in order: batches
// that wait for a distant target are then sent together.
std::vector<OutgoingRecords> JoinWaiting(std::vector<OutgoingRecords> batches, size_t joined_bytes_max);

// Calls `visit` for each record that PrepareRecords would copy, in order. Errors are the same.
absl::Status ForEachCopiedRecord(const PartitionData& data, Offset fetch_offset,
                                 const std::function<void(const Record&)>& visit);

}  // namespace slipstream
