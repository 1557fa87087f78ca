#include "slipstream/records.h"

#include <absl/strings/str_cat.h>

#include <exception>
#include <utility>

#include "fetcher/client/aborted_batches.h"
#include "log/base/status.h"
#include "log/record/compression.h"
#include "log/record/crc32c.h"
#include "log/record/record.h"
#include "log/record/record_batch.h"

namespace slipstream {
namespace {

// Of one batch, once it is decompressed. A megabyte may hold gigabytes.
constexpr size_t kPlainBytesMax = size_t{1} << 30;

std::string_view ToText(ByteSpan bytes) { return {reinterpret_cast<const char*>(bytes.data()), bytes.size()}; }
std::optional<std::string_view> ToText(std::optional<ByteSpan> bytes) {
  if (!bytes) return std::nullopt;
  return ToText(*bytes);
}

// Returns true if the batch after `batch` may begin with `bytes`, or if they are too few to tell.
bool MayFollow(const RecordBatchView& batch, ByteSpan bytes) {
  if (bytes.size() <= BatchField::kMagic) return true;
  const uint64_t distance =
      ReadBigEndian<uint64_t>(bytes, BatchField::kBaseOffset) - static_cast<uint64_t>(batch.base_offset().value);
  return bytes[BatchField::kMagic] == std::byte{2} && distance > 0 && distance <= UINT32_MAX;
}

// Returns true if a batch that looks cut off ends within `rest`, as its CRC shows. The CRC does not cover the length.
bool HasWrongLength(ByteSpan rest) {
  if (rest.size() < kBatchHeaderBytes) return false;
  const RecordBatchView batch(rest);
  uint32_t crc = 0;
  size_t covered = BatchField::kAttributes;
  for (size_t end = kBatchHeaderBytes; end <= rest.size(); ++end) {
    if (!MayFollow(batch, rest.subspan(end))) continue;
    crc = Crc32c(rest.subspan(covered, end - covered), crc);
    covered = end;
    if (crc == batch.crc()) return true;
  }
  return false;
}

}  // namespace

class RecordReader::Engine {
 public:
  Engine(ByteSpan batches, Offset from) : bytes_(batches), batches_(batches), from_(from) {}

  // REQUIRES: before Next.
  void LeaveOut(const AbortedTransaction& transaction) { to_leave_out_.push_back(transaction); }

  // Returns nullptr at the end.
  absl::StatusOr<const slipstream::Record*> Next() {
    if (!aborted_) aborted_.emplace(std::exchange(to_leave_out_, {}));
    for (;;) {
      while (records_ && records_->Next())
        if (records_->record().offset >= from_) return &records_->record();
      if (records_) SLIP_RETURN_IF_ERROR(Locate(records_->status()));
      records_.reset();
      do {
        if (!batches_.Next()) {
          SLIP_RETURN_IF_ERROR(batches_.status());
          const ByteSpan rest = bytes_.subspan(batches_.valid_bytes());
          if (!HasWrongLength(rest)) return nullptr;
          return absl::DataLossError(
              absl::StrCat("the batch at offset ", RecordBatchView(rest).base_offset().value, ": wrong length"));
        }
        if (!batches_.batch().CrcValid()) return Locate(absl::DataLossError("wrong CRC"));  // it covers the flags too
      } while (IsSkipped(batches_.batch()));
      const RecordBatchView batch = batches_.batch();
      const absl::StatusOr<ByteSpan> plain = PlainRecords(batch, kPlainBytesMax, plain_);
      SLIP_RETURN_IF_ERROR(Locate(plain.status()));
      records_.emplace(batch, *plain);
    }
  }

 private:
  // Batches below `from_` count too: a marker there ends a transaction.
  bool IsSkipped(const RecordBatchView& batch) {
    return aborted_->Contains(batch) || batch.is_control() || batch.next_offset() <= from_;
  }
  absl::Status Locate(const absl::Status& status) const {
    return Annotate(status, absl::StrCat("the batch at offset ", batches_.batch().base_offset().value));
  }

  const ByteSpan bytes_;
  BatchWalker batches_;
  const Offset from_;
  std::vector<AbortedTransaction> to_leave_out_;
  std::optional<AbortedBatches> aborted_;  // from the first Next on
  std::optional<RecordCursor> records_;    // of the current batch
  std::vector<std::byte> plain_;           // its records, decompressed
};

RecordReader::RecordReader(std::span<const std::byte> batches, int64_t from) {
  try {
    engine_ = std::make_unique<Engine>(batches, Offset{from});
  } catch (const std::exception& thrown) {
    error_ = thrown.what();
  }
}

RecordReader::~RecordReader() = default;

void RecordReader::LeaveOut(int64_t producer_id, int64_t first_offset) {
  try {
    if (engine_ != nullptr) engine_->LeaveOut({.producer_id = producer_id, .first_offset = Offset{first_offset}});
  } catch (const std::exception& thrown) {
    error_ = thrown.what();
  }
}

bool RecordReader::Next(Record& record) {
  if (engine_ == nullptr || !error_.empty()) return false;
  try {
    const absl::StatusOr<const slipstream::Record*> next = engine_->Next();
    if (!next.ok()) error_ = std::string(next.status().message());
    if (!next.ok() || *next == nullptr) return false;
    const slipstream::Record& read = **next;
    record.offset = read.offset.value;
    record.timestamp = read.timestamp.value;
    record.key = ToText(read.key);
    record.value = ToText(read.value);
    record.headers.clear();
    for (RecordHeaders headers = read.headers; const std::optional<RecordHeader> header = headers.Next();)
      record.headers.push_back({{header->key.data(), header->key.size()}, ToText(header->value)});
    return true;
  } catch (const std::exception& thrown) {
    error_ = thrown.what();
    return false;
  }
}

}  // namespace slipstream
