// Reads the records of a batch piece by piece, as a decoder unpacks them. A batch of 100 KB may unpack to gigabytes, so
// this keeps nothing of a key, value or header.
#pragma once

#include <absl/status/status.h>

#include <cstdint>
#include <functional>

#include "log/base/bytes.h"
#include "log/record/record_batch.h"

namespace slipstream {

struct ScannedRecord {
  Offset offset;
  bool has_key = false;
  Timestamp timestamp = {};  // as Record::timestamp
  int64_t body_bytes = 0;    // its size without the field that holds this number
};

// Accepts the same bytes as RecordCursor.
class RecordScan {
 public:
  // Calls `on_record` for each record, maybe before its value has been read. An error of it ends the scan.
  // REQUIRES: `batch` outlives this.
  RecordScan(RecordBatchView batch, std::function<absl::Status(const ScannedRecord&)> on_record)
      : batch_(batch), on_record_(std::move(on_record)) {}

  // Reads the next piece of the uncompressed records. kDataLoss: they are corrupt.
  absl::Status Read(ByteSpan piece);
  // Call this after the last piece. kDataLoss: records are missing, or the last one is not complete.
  absl::Status Finish() const;

 private:
  // The next number to read; keys, values and headers follow their lengths.
  enum class Field {
    kRecordBytes,
    kTimestampDelta,
    kOffsetDelta,
    kKeyBytes,
    kValueBytes,
    kHeaderCount,
    kHeaderKeyBytes,
    kHeaderValueBytes
  };

  absl::Status Begin(int64_t bytes);
  absl::Status Take(int64_t number);
  absl::Status Skip(int64_t bytes, Field next);
  absl::Status BeginHeaderOrEnd();
  absl::Status Corrupt(absl::string_view what) const;

  RecordBatchView batch_;
  std::function<absl::Status(const ScannedRecord&)> on_record_;
  Field field_ = Field::kRecordBytes;
  uint64_t number_ = 0;   // its bits so far
  int number_bytes_ = 0;  // read of it
  uint64_t skip_ = 0;     // bytes that are passed over before the next number
  int64_t left_ = 0;      // bytes of the record that no field has taken yet
  int64_t headers_ = 0;   // that are still to come
  int32_t seen_ = 0;      // complete records
  int32_t last_delta_ = -1;
  ScannedRecord record_;
};

}  // namespace slipstream
