// Record batches as they are on the wire and on disk: header fields are read in place, and nothing is decoded or
// copied. Layout and rules: LOG-01..LOG-09, LOG-15, LOG-30.
#pragma once

#include <absl/status/status.h>

#include <cstdint>

#include "log/base/bytes.h"
#include "log/base/offset.h"

namespace slipstream {

inline constexpr size_t kBatchOverheadBytes =
    12;  // base offset and length: common to every magic, not counted by the length
inline constexpr size_t kBatchPrefixBytes = 17;        // up to and including the magic byte, at 16 in every magic
inline constexpr size_t kBatchHeaderBytes = 61;        // magic 2
inline constexpr int32_t kLegacyMessageBytesMin = 14;  // the smallest length field of any entry

// The positions of the header fields. The CRC does not cover the first five (LOG-03). No other code repeats these
// numbers; only tests do, so that they notice a wrong one.
struct BatchField {
  static constexpr size_t kBaseOffset = 0;             // i64
  static constexpr size_t kLength = 8;                 // i32, of what follows it
  static constexpr size_t kPartitionLeaderEpoch = 12;  // i32
  static constexpr size_t kMagic = 16;                 // i8
  static constexpr size_t kCrc = 17;                   // u32
  static constexpr size_t kAttributes = 21;            // i16; the first under the CRC
  static constexpr size_t kLastOffsetDelta = 23;       // i32
  static constexpr size_t kBaseTimestamp = 27;         // i64
  static constexpr size_t kMaxTimestamp = 35;          // i64
  static constexpr size_t kProducerId = 43;            // i64
  static constexpr size_t kProducerEpoch = 51;         // i16
  static constexpr size_t kBaseSequence = 53;          // i32
  static constexpr size_t kRecordCount = 57;           // i32
};

// Bits of the attributes (LOG-07).
struct BatchAttribute {
  static constexpr int16_t kCodec = 0x07;
  static constexpr int16_t kLogAppendTime = 0x08;
  static constexpr int16_t kTransactional = 0x10;
  static constexpr int16_t kControl = 0x20;
  static constexpr int16_t kDeleteHorizon = 0x40;
};

enum class Compression : int8_t { kNone = 0, kGzip = 1, kSnappy = 2, kLz4 = 3, kZstd = 4 };

// Returns the sequence that is `delta` (>= 0) after `first`: sequences wrap from 2^31-1 to 0 (LOG-06). -1 (none) stays
// -1.
int32_t AdvanceSequence(int32_t first, int32_t delta);

// A view of one whole batch of magic 2. Header fields can also be read from the first 61 bytes alone. REQUIRES: the
// bytes outlive the view.
class RecordBatchView {
 public:
  // REQUIRES: bytes.size() >= kBatchHeaderBytes.
  explicit RecordBatchView(ByteSpan bytes) : bytes_(bytes) {}

  ByteSpan bytes() const { return bytes_; }
  ByteSpan records() const { return bytes_.subspan(kBatchHeaderBytes); }  // may be one compressed stream

  Offset base_offset() const { return {ReadBigEndian<int64_t>(bytes_, BatchField::kBaseOffset)}; }
  LeaderEpoch partition_leader_epoch() const {
    return {ReadBigEndian<int32_t>(bytes_, BatchField::kPartitionLeaderEpoch)};
  }
  int8_t magic() const { return static_cast<int8_t>(bytes_[BatchField::kMagic]); }
  uint32_t crc() const { return ReadBigEndian<uint32_t>(bytes_, BatchField::kCrc); }
  int16_t attributes() const { return ReadBigEndian<int16_t>(bytes_, BatchField::kAttributes); }
  int32_t last_offset_delta() const { return ReadBigEndian<int32_t>(bytes_, BatchField::kLastOffsetDelta); }
  Timestamp base_timestamp() const { return {ReadBigEndian<int64_t>(bytes_, BatchField::kBaseTimestamp)}; }
  Timestamp max_timestamp() const { return {ReadBigEndian<int64_t>(bytes_, BatchField::kMaxTimestamp)}; }
  int64_t producer_id() const { return ReadBigEndian<int64_t>(bytes_, BatchField::kProducerId); }
  int16_t producer_epoch() const { return ReadBigEndian<int16_t>(bytes_, BatchField::kProducerEpoch); }
  int32_t base_sequence() const { return ReadBigEndian<int32_t>(bytes_, BatchField::kBaseSequence); }
  int32_t record_count() const { return ReadBigEndian<int32_t>(bytes_, BatchField::kRecordCount); }

  Offset last_offset() const { return base_offset() + last_offset_delta(); }
  Offset next_offset() const { return last_offset() + 1; }
  int32_t last_sequence() const { return AdvanceSequence(base_sequence(), last_offset_delta()); }  // -1: none
  int8_t compression_code() const {
    return static_cast<int8_t>(attributes() & BatchAttribute::kCodec);
  }  // 5..7 are illegal
  bool has_log_append_time() const { return (attributes() & BatchAttribute::kLogAppendTime) != 0; }
  bool is_transactional() const { return (attributes() & BatchAttribute::kTransactional) != 0; }
  bool is_control() const { return (attributes() & BatchAttribute::kControl) != 0; }
  bool has_delete_horizon() const { return (attributes() & BatchAttribute::kDeleteHorizon) != 0; }

  // Returns the timestamp of a record with this delta. The sum wraps around, as in Java.
  Timestamp RecordTimestamp(int64_t delta) const {
    if (has_log_append_time()) return max_timestamp();
    return {static_cast<int64_t>(static_cast<uint64_t>(base_timestamp().value) + static_cast<uint64_t>(delta))};
  }

  bool CrcValid() const;  // CRC-32C of the attributes and everything after them (LOG-02)

 private:
  ByteSpan bytes_;
};

// Change a batch in place, for leaders and mirrors only; a follower stores what its leader sent. The CRC covers neither
// field (LOG-03).
void StampBaseOffset(std::span<std::byte> batch, Offset base_offset);
void StampLeaderEpoch(std::span<std::byte> batch, LeaderEpoch epoch);
// Who writes a batch. A leader accepts a batch of an idempotent producer only if its sequence follows the last one.
struct ProducerStamp {
  int64_t producer_id = -1;  // -1: not idempotent
  int16_t producer_epoch = -1;
  int32_t base_sequence = -1;
};
// Replaces the producer and clears these bits of the attributes. Updates the CRC without reading the records.
void StampProducer(std::span<std::byte> batch, const ProducerStamp& producer, int16_t attributes_to_clear = 0);
// Gives every record of the batch this timestamp, and updates the CRC, which covers it. For leaders only.
void StampLogAppendTime(std::span<std::byte> batch, Timestamp now);
// Replaces the largest timestamp in the header, and updates the CRC. For leaders only.
void StampMaxTimestamp(std::span<std::byte> batch, Timestamp largest);

// Reads whole batches in memory, one after the other: the records of a response, or a part of a file.
class BatchWalker {
 public:
  // `at` is the position of bytes[0] in its file or response, for messages only.
  explicit BatchWalker(ByteSpan bytes, FilePosition at = {}) : bytes_(bytes), start_(at) {}

  // Moves to the next whole batch. False: the end, an incomplete last batch (normal in a fetch response), or corrupt
  // bytes; only for those status() is an error. Checks the framing, not the CRC: see RecordBatchView::CrcValid. Old
  // formats (magic 0, 1) are kUnimplemented: Kafka 4 does not write them, but sends old segments as they are.
  bool Next();
  RecordBatchView batch() const { return RecordBatchView(batch_); }
  FilePosition position() const { return start_ + batch_at_; }  // of batch()
  uint64_t valid_bytes() const { return next_at_; }             // of all whole batches so far, including batch()
  const absl::Status& status() const { return status_; }        // kDataLoss names the byte and what is wrong there

 private:
  // Returns false. Sets status() if `rest`, which does not begin with a whole batch, begins with corrupt bytes or an
  // old message.
  [[gnu::cold]] bool Stop(ByteSpan rest);

  ByteSpan bytes_;
  FilePosition start_;
  ByteSpan batch_;
  uint64_t batch_at_ = 0;
  uint64_t next_at_ = 0;
  absl::Status status_;
};

}  // namespace slipstream
