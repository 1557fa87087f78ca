// Reads the records of a batch without copying: keys, values and headers are views into the batch, or into its
// decompressed records. Layout and rules: LOG-08, LOG-10..LOG-14.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <optional>

#include "log/base/bytes.h"
#include "log/base/offset.h"
#include "log/record/record_batch.h"

namespace slipstream {

struct RecordHeader {
  absl::string_view key;
  std::optional<ByteSpan> value;  // nullopt: null
};

// The headers of one record, whose bounds RecordCursor has checked.
class RecordHeaders {
 public:
  RecordHeaders() = default;
  RecordHeaders(ByteSpan bytes, int32_t count) : bytes_(bytes), remaining_(count) {}

  int32_t remaining() const { return remaining_; }
  // Returns the next header; nullopt: there is none.
  std::optional<RecordHeader> Next();

 private:
  ByteSpan bytes_;
  int32_t remaining_ = 0;
};

struct Record {
  Offset offset;
  Timestamp timestamp;            // with LogAppendTime the batch's append time, not the record's own
  int32_t sequence = -1;          // -1: the batch has no producer id
  std::optional<ByteSpan> key;    // nullopt: null
  std::optional<ByteSpan> value;  // nullopt: null, a tombstone in a compacted topic
  RecordHeaders headers;
};

// Reads the records of a batch, one after the other, without allocating memory.
class RecordCursor {
 public:
  // `plain`: batch.records(), decompressed if needed. REQUIRES: both outlive the cursor and its records.
  RecordCursor(RecordBatchView batch, ByteSpan plain);
  // For a batch that is not compressed.
  explicit RecordCursor(RecordBatchView batch) : RecordCursor(batch, batch.records()) {}

  // Moves to the next record. False: there is none, or the bytes are corrupt; status() tells which. Does not trust the
  // batch's record count: time and memory depend on the bytes that are there. No byte may follow the last record.
  bool Next();
  const Record& record() const { return record_; }
  ByteSpan bytes() const { return bytes_; }           // of record(), its length included
  int32_t body_bytes() const { return body_bytes_; }  // of record(), without its length
  const absl::Status& status() const { return status_; }

 private:
  bool Corrupt(absl::string_view what);

  RecordBatchView batch_;
  ByteSpan rest_, bytes_;
  int32_t body_bytes_ = 0;
  int32_t seen_ = 0;
  int32_t last_delta_ = -1;
  Record record_;
  absl::Status status_;
};

}  // namespace slipstream
