#include "tools/mirror/records/batch_rewriter.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <span>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/record/compression.h"
#include "log/record/crc32c.h"
#include "log/record/fast_compression.h"
#include "tools/mirror/records/record_beginning.h"

namespace slipstream {
namespace {

constexpr size_t kRewriterKeepsBytes = 8 << 20;  // in each of its buffers

// Returns what follows the offset delta. REQUIRES: a RecordCursor has read the record.
ByteSpan RestOfRecord(ByteSpan record) {
  ByteCursor cursor(record);
  cursor.ZigzagVarint();   // length
  cursor.Int8();           // attributes
  cursor.ZigzagVarlong();  // timestamp delta
  cursor.ZigzagVarint();   // offset delta
  return record.subspan(cursor.position());
}

}  // namespace

BatchRewriter::Memory& BatchRewriter::MemoryOfThread() {
  thread_local Memory memory;
  return memory;
}

BatchRewriter::BatchRewriter() : memory_(MemoryOfThread()) {}

BatchRewriter::~BatchRewriter() {
  for (std::vector<std::byte>* const buffer : {&memory_.opened, &memory_.written})
    if (buffer->capacity() > kRewriterKeepsBytes) *buffer = std::vector<std::byte>();
}

absl::StatusOr<ByteSpan> BatchRewriter::Open(const RecordBatchView& batch, size_t plain_bytes_max) {
  if (opened_batch_ == batch.bytes().data()) return opened_;
  opened_batch_ = nullptr;
  const absl::StatusOr<ByteSpan> plain = DecompressFast(static_cast<Compression>(batch.compression_code()),
                                                        batch.records(), plain_bytes_max, memory_.opened);
  if (!plain.ok()) return Annotate(plain.status(), absl::StrCat("batch at offset ", batch.base_offset().value));
  opened_batch_ = batch.bytes().data();
  opened_ = *plain;
  return opened_;
}

void BatchRewriter::Add(const RecordCursor& cursor) {
  constexpr size_t kGrowthBytes = 64 << 10;
  const Record& record = cursor.record();
  if (record_count_ == 0) base_timestamp_ = record.timestamp;
  max_timestamp_ = std::max(max_timestamp_, record.timestamp);
  const ByteSpan rest = RestOfRecord(cursor.bytes());
  const RecordBeginning beginning(record.timestamp, base_timestamp_, record_count_++, rest.size());
  const ByteSpan first = beginning.bytes();
  const size_t at = std::exchange(plain_bytes_, plain_bytes_ + first.size() + rest.size());
  if (memory_.written.size() < plain_bytes_) memory_.written.resize(plain_bytes_ + kGrowthBytes);
  std::memcpy(&memory_.written[at], first.data(), first.size());
  std::memcpy(&memory_.written[at + first.size()], rest.data(), rest.size());
  AddToRuns(source_runs_, record.offset, 1);
}

OutgoingRecords BatchRewriter::Finish(Compression compression, size_t bytes_max) {
  SLIP_CHECK_GT(record_count_, 0);
  ByteSpan records = ByteSpan(memory_.written).first(std::exchange(plain_bytes_, 0));
  std::vector<std::byte> compressed;
  if (compression != Compression::kNone) {
    compressed = CompressFast(compression, records);
    // The source's batch may just fit into max.message.bytes.
    if (record_count_ == 1 && kBatchHeaderBytes + compressed.size() > bytes_max)
      compressed = Compress(compression, records);
    records = compressed;
  }
  const auto memory = std::make_shared<std::vector<std::byte>>();
  memory->reserve(kBatchHeaderBytes + records.size());
  memory->resize(kBatchHeaderBytes);
  memory->insert(memory->end(), records.begin(), records.end());
  const std::span<std::byte> batch = *memory;
  WriteBigEndian<int32_t>(batch, BatchField::kLength, static_cast<int32_t>(batch.size() - kBatchOverheadBytes));
  batch[BatchField::kMagic] = std::byte{2};
  WriteBigEndian<int16_t>(batch, BatchField::kAttributes, static_cast<int16_t>(compression));
  WriteBigEndian<int32_t>(batch, BatchField::kLastOffsetDelta, record_count_ - 1);
  WriteBigEndian<int64_t>(batch, BatchField::kBaseTimestamp, base_timestamp_.value);
  WriteBigEndian<int64_t>(batch, BatchField::kMaxTimestamp, std::exchange(max_timestamp_, {}).value);
  WriteBigEndian<int64_t>(batch, BatchField::kProducerId, -1);
  WriteBigEndian<int16_t>(batch, BatchField::kProducerEpoch, -1);
  WriteBigEndian<int32_t>(batch, BatchField::kBaseSequence, -1);
  WriteBigEndian<int32_t>(batch, BatchField::kRecordCount, record_count_);
  WriteBigEndian<uint32_t>(batch, BatchField::kCrc, Crc32c(batch.subspan(BatchField::kAttributes)));
  OutgoingRecords written;
  written.batch = batch;
  written.memory = memory;
  written.has_own_memory = true;
  written.source_runs = std::move(source_runs_);
  source_runs_.clear();
  written.source_next = written.source_runs.back().first + written.source_runs.back().count;
  written.record_count = std::exchange(record_count_, 0);
  return written;
}

}  // namespace slipstream
