// Writes records of any batches into a new batch, and compresses that.
#pragma once

#include <absl/status/statusor.h>

#include <vector>

#include "log/record/record.h"
#include "tools/mirror/records/outgoing_records.h"

namespace slipstream {

// Works in memory that its thread keeps for the next one. REQUIRES: a thread has one at a time.
class BatchRewriter {
 public:
  BatchRewriter();
  ~BatchRewriter();
  BatchRewriter(const BatchRewriter&) = delete;
  BatchRewriter& operator=(const BatchRewriter&) = delete;

  // Returns the records of the batch without compression, until another batch is opened. Opening the same batch again
  // costs nothing. Errors are those of Decompress.
  absl::StatusOr<ByteSpan> Open(const RecordBatchView& batch, size_t plain_bytes_max);

  // Adds the cursor's present record.
  void Add(const RecordCursor& cursor);
  int32_t record_count() const { return record_count_; }
  size_t plain_bytes() const { return plain_bytes_; }  // of the records so far

  // Returns the new batch with its source runs, and begins the next one. A single record that takes more than
  // `bytes_max` at the fast level gets the default level. REQUIRES: record_count() > 0.
  OutgoingRecords Finish(Compression compression, size_t bytes_max = SIZE_MAX);

 private:
  struct Memory {
    std::vector<std::byte> opened, written;  // they only grow, because growing clears the new bytes
  };
  static Memory& MemoryOfThread();

  Memory& memory_;
  const std::byte* opened_batch_ = nullptr;
  ByteSpan opened_;
  size_t plain_bytes_ = 0;
  int32_t record_count_ = 0;
  Timestamp base_timestamp_, max_timestamp_;
  SourceRuns source_runs_;
};

}  // namespace slipstream
