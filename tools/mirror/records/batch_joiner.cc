#include "tools/mirror/records/batch_joiner.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "log/base/check.h"
#include "log/record/crc32c.h"
#include "tools/mirror/records/record_beginning.h"

namespace slipstream {
namespace {

// Timestamps come from others, so sums may wrap around, as in Java.
int64_t WrappingAdd(int64_t left, int64_t right) {
  return static_cast<int64_t>(static_cast<uint64_t>(left) + static_cast<uint64_t>(right));
}

}  // namespace

absl::Status BatchJoiner::Add(const RecordBatchView& batch, Offset from) {
  const bool is_first = !joined_;
  if (is_first) Begin(batch);
  joined_->added_bytes += batch.bytes().size();
  joined_->source_next = batch.next_offset();
  if (is_first && batch.base_offset() >= from && CanBeProduced(batch)) {  // its records stay as they are
    joined_->size = batch.bytes().size();
    joined_->crc = batch.crc();
    joined_->max_timestamp = batch.max_timestamp();
    joined_->record_count = batch.record_count();
    AddToRuns(joined_->source_runs, batch.base_offset(), batch.record_count());
    return absl::OkStatus();
  }
  // The records move over the header, so its fields are read from a copy.
  std::array<std::byte, kBatchHeaderBytes> header_bytes;
  std::memcpy(header_bytes.data(), batch.bytes().data(), header_bytes.size());
  const RecordBatchView header(header_bytes);
  const auto corrupt = [&](int32_t record) {
    return absl::DataLossError(
        absl::StrCat("batch at offset ", header.base_offset().value, ": record ", record, " is corrupt"));
  };
  ByteCursor cursor(batch.records());
  int32_t last_delta = -1;
  for (int32_t i = 0; i < header.record_count(); ++i) {
    const int32_t length = cursor.ZigzagVarint();
    const size_t body_at = cursor.position();
    cursor.Int8();  // attributes
    const int64_t timestamp_delta = cursor.ZigzagVarlong();
    const int32_t offset_delta = cursor.ZigzagVarint();
    const ByteSpan rest = cursor.Bytes(length - static_cast<int64_t>(cursor.position() - body_at));
    if (cursor.failed() || offset_delta <= last_delta || offset_delta > header.last_offset_delta()) return corrupt(i);
    last_delta = offset_delta;
    const Offset offset = header.base_offset() + offset_delta;
    if (offset < from) continue;
    AddToRuns(joined_->source_runs, offset, 1);
    Append(header.has_log_append_time() ? header.max_timestamp()
                                        : Timestamp{WrappingAdd(header.base_timestamp().value, timestamp_delta)},
           rest);
  }
  return cursor.remaining() == 0 ? absl::OkStatus() : corrupt(header.record_count());
}

BatchJoiner::Joined::Joined() = default;

void BatchJoiner::Begin(const RecordBatchView& batch) {
  joined_.emplace();
  joined_->begin = const_cast<std::byte*>(batch.bytes().data());  // the memory is ours
  joined_->size = kBatchHeaderBytes;
  std::memcpy(joined_->first_header.data(), joined_->begin + BatchField::kAttributes, kCoveredHeaderBytes);
  joined_->crc = Crc32c(joined_->first_header);
  joined_->base_timestamp = batch.has_log_append_time() ? batch.max_timestamp() : batch.base_timestamp();
}

void BatchJoiner::Append(Timestamp timestamp, ByteSpan rest) {
  const RecordBeginning beginning(timestamp, joined_->base_timestamp, joined_->record_count, rest.size());
  const ByteSpan first = beginning.bytes();
  const size_t bytes = first.size() + rest.size();
  if (joined_->own_memory == nullptr && joined_->begin + joined_->size + first.size() > rest.data())
    joined_->own_memory = std::make_shared<std::vector<std::byte>>(joined_->begin, joined_->begin + joined_->size);
  if (joined_->own_memory != nullptr) {
    joined_->own_memory->resize(joined_->size + bytes);
    joined_->begin = joined_->own_memory->data();
  }
  std::byte* const record = joined_->begin + joined_->size;
  std::memmove(record + first.size(), rest.data(), rest.size());
  std::memcpy(record, first.data(), first.size());
  joined_->crc = Crc32c({record, bytes}, joined_->crc);
  joined_->size += bytes;
  joined_->max_timestamp = std::max(joined_->max_timestamp, timestamp);
  ++joined_->record_count;
}

OutgoingRecords BatchJoiner::Finish(const std::shared_ptr<void>& frame) {
  SLIP_CHECK(joined_.has_value());
  Joined joined = *std::move(joined_);
  joined_.reset();
  const std::span<std::byte> batch(joined.begin, joined.size);
  WriteBigEndian<int32_t>(batch, BatchField::kLength, static_cast<int32_t>(batch.size() - kBatchOverheadBytes));
  WriteBigEndian<int16_t>(batch, BatchField::kAttributes, 0);
  WriteBigEndian<int32_t>(batch, BatchField::kLastOffsetDelta, joined.record_count - 1);
  WriteBigEndian<int64_t>(batch, BatchField::kBaseTimestamp, joined.base_timestamp.value);
  WriteBigEndian<int64_t>(batch, BatchField::kMaxTimestamp, joined.max_timestamp.value);
  WriteBigEndian<int32_t>(batch, BatchField::kRecordCount, joined.record_count);
  WriteBigEndian<uint32_t>(batch, BatchField::kCrc,
                           Crc32cWithNewBeginning(joined.crc, joined.first_header,
                                                  ByteSpan(batch).subspan(BatchField::kAttributes, kCoveredHeaderBytes),
                                                  batch.size() - kBatchHeaderBytes));
  return {.batch = batch,
          .memory = joined.own_memory == nullptr ? frame : std::shared_ptr<void>(joined.own_memory),
          .source_runs = std::move(joined.source_runs),
          .source_next = joined.source_next,
          .record_count = joined.record_count,
          .source_epoch = {},
          .has_own_memory = joined.own_memory != nullptr};
}

}  // namespace slipstream
