// Builds one record batch of magic 2, for generated data, the embedded leader's own batches, and tests.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "log/record/control_record.h"
#include "log/record/record.h"
#include "log/record/record_batch.h"

namespace slipstream {

struct BatchOptions {
  Offset base_offset{0};
  LeaderEpoch partition_leader_epoch{0};
  Compression compression = Compression::kNone;
  std::optional<Timestamp> log_append_time = std::nullopt;  // if set, the timestamp of every record
  std::optional<Timestamp> delete_horizon = std::nullopt;   // if set, replaces the base timestamp
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  int32_t base_sequence = -1;
  bool is_transactional = false;
  bool is_control = false;
};

struct NewRecord {
  Timestamp timestamp;
  std::optional<ByteSpan> key = std::nullopt;    // null
  std::optional<ByteSpan> value = std::nullopt;  // null
  std::span<const RecordHeader> headers = {};
};

class RecordBatchWriter {
 public:
  // `memory`: used for the batch, which Finish returns in it.
  explicit RecordBatchWriter(const BatchOptions& options, std::vector<std::byte> memory = {});

  // Adds a record at the next offset.
  void Append(const NewRecord& record) { AppendAt(next_delta_, record); }
  // Adds a record behind a gap, as after compaction. REQUIRES: offset_delta is not below the next one.
  void AppendAt(int32_t offset_delta, const NewRecord& record);
  // Raises the batch's last offset above that of its last record, as after compaction. REQUIRES: as above.
  void SkipTo(int32_t next_offset_delta);

  int32_t record_count() const { return record_count_; }
  size_t size_bytes() const { return batch_.size(); }  // before compression

  // Returns the whole batch with its CRC; do not use the writer afterwards. kInvalidArgument: the options contradict
  // each other (LOG-09). REQUIRES: at least one record or one skipped offset.
  absl::StatusOr<std::vector<std::byte>> Finish() &&;

 private:
  absl::Status CheckOptions() const;
  int16_t Attributes() const;

  BatchOptions options_;
  std::vector<std::byte> batch_;  // space for the header, then the records so far, uncompressed
  int32_t record_count_ = 0;
  int32_t next_delta_ = 0;
  Timestamp base_timestamp_, max_timestamp_;
};

// Returns the marker that ends a transaction, byte for byte as brokers write it (LOG-17). `options` has producer, epoch
// and offset. REQUIRES: kAbort or kCommit.
std::vector<std::byte> BuildEndTransactionMarker(const BatchOptions& options, ControlType type,
                                                 int32_t coordinator_epoch, Timestamp timestamp);

}  // namespace slipstream
