#include "mirror/records/joined_batches.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "log/compression.h"
#include "log/crc32c.h"
#include "log/fast_compression.h"
#include "log/status.h"
#include "mirror/records/batch_joiner.h"

namespace slipstream {
namespace {

constexpr size_t kSmallWaitingBytes = 64 << 10;
constexpr size_t kJoinedPlainBytesMax = 8 << 20;  // a broker and each consumer unpack a batch as a whole

// Batches without their compression, one after the other.
class OpenedBatches {
 public:
  explicit OpenedBatches(size_t expected_bytes) { memory_->reserve(expected_bytes); }

  absl::Status Add(const RecordBatchView& batch, size_t plain_bytes_max) {
    const auto compression = static_cast<Compression>(batch.compression_code());
    const size_t at = memory_->size();
    memory_->insert(memory_->end(), batch.bytes().begin(), batch.bytes().begin() + kBatchHeaderBytes);
    const absl::Status opened = AppendDecompressed(compression, batch.records(), plain_bytes_max, *memory_);
    if (!opened.ok()) return Annotate(opened, absl::StrCat("batch at offset ", batch.base_offset().value));
    sizes_.push_back(memory_->size() - at);
    closed_bytes_ += batch.bytes().size();
    compression_ = std::max(compression_, compression);
    return absl::OkStatus();
  }
  size_t plain_bytes() const { return memory_->size(); }

  // Its record count is 0 if there are no records from `from` on. REQUIRES: a batch was added.
  absl::StatusOr<OutgoingRecords> Join(Offset from) && {
    BatchJoiner joiner;
    ByteSpan rest = *memory_;
    for (const size_t size : sizes_) {
      SLIP_RETURN_IF_ERROR(joiner.Add(RecordBatchView(rest.first(size)), from));
      rest = rest.subspan(size);
    }
    OutgoingRecords joined = joiner.Finish(memory_);
    if (compression_ != Compression::kNone && joined.record_count > 0) CompressAgain(joined);
    return joined;
  }

 private:
  void CompressAgain(OutgoingRecords& joined) const {
    const ByteSpan plain = joined.batch.subspan(kBatchHeaderBytes);
    std::vector<std::byte> records = CompressFast(compression_, plain);
    // The source's batch may just fit into max.message.bytes.
    if (records.size() > std::max(closed_bytes_, JoinableBytesOf(kJoinedBytesMax)))
      records = Compress(compression_, plain);
    const auto memory = std::make_shared<std::vector<std::byte>>();
    memory->reserve(kBatchHeaderBytes + records.size());
    memory->insert(memory->end(), joined.batch.begin(), joined.batch.begin() + kBatchHeaderBytes);
    memory->insert(memory->end(), records.begin(), records.end());
    const std::span<std::byte> batch = *memory;
    WriteBigEndian<int32_t>(batch, BatchField::kLength, static_cast<int32_t>(batch.size() - kBatchOverheadBytes));
    WriteBigEndian<int16_t>(batch, BatchField::kAttributes, static_cast<int16_t>(compression_));
    WriteBigEndian<uint32_t>(batch, BatchField::kCrc, Crc32c(batch.subspan(BatchField::kAttributes)));
    joined.batch = batch;
    joined.memory = memory;
  }

  std::shared_ptr<std::vector<std::byte>> memory_ = std::make_shared<std::vector<std::byte>>();
  std::vector<size_t> sizes_;  // the headers still have the sizes and codecs of before
  size_t closed_bytes_ = 0;
  Compression compression_ = Compression::kNone;
};

// Joins as many of the first batches as one may hold, and removes them from `batches`.
absl::StatusOr<OutgoingRecords> JoinSome(std::span<const RecordBatchView>& batches, Offset from,
                                         size_t opened_bytes_max) {
  constexpr size_t kLikelyRatio = 6;
  size_t expected_bytes = 0;
  for (const RecordBatchView& batch : batches)
    expected_bytes += batch.bytes().size() * (batch.compression_code() == 0 ? 1 : kLikelyRatio);
  OpenedBatches opened(expected_bytes);
  for (; !batches.empty() && opened.plain_bytes() < kJoinedPlainBytesMax; batches = batches.subspan(1))
    SLIP_RETURN_IF_ERROR(opened.Add(batches.front(), opened_bytes_max));
  return std::move(opened).Join(from);
}

}  // namespace

absl::StatusOr<std::vector<OutgoingRecords>> WriteJoined(std::span<const RecordBatchView> batches, Offset from) {
  std::vector<OutgoingRecords> result;
  while (!batches.empty()) {
    SLIP_ASSIGN_OR_RETURN(OutgoingRecords joined, JoinSome(batches, from, kOpenedBatchBytesMax));
    if (joined.record_count > 0) result.push_back(std::move(joined));
  }
  return result;
}

size_t CountJoinable(const std::deque<OutgoingRecords>& waiting, size_t joined_bytes_max, bool at_any_cost) {
  size_t count = 0, bytes = 0;
  int8_t code = 0;  // batches that are not compressed may join those that are
  for (const OutgoingRecords& next : waiting) {
    const int8_t next_code = RecordBatchView(next.batch).compression_code();
    const bool is_cheap = next_code == 0 && next.batch.size() < kSmallWaitingBytes;
    bytes += next.batch.size();
    if (next.is_final || !(is_cheap || at_any_cost) || bytes > JoinableBytesOf(joined_bytes_max) ||
        (code != 0 && next_code != 0 && next_code != code))
      break;
    code = std::max(code, next_code);
    ++count;
  }
  return std::max<size_t>(count, 1);
}

std::vector<OutgoingRecords> JoinWaiting(std::span<const OutgoingRecords> batches, size_t joined_bytes_max) {
  std::vector<RecordBatchView> views;
  for (const OutgoingRecords& each : batches) views.emplace_back(each.batch);
  std::vector<OutgoingRecords> result;
  size_t count_max = views.size();
  while (!batches.empty()) {
    const size_t offered = std::min(count_max, batches.size());
    std::span<const RecordBatchView> left = std::span(views).last(batches.size()).first(offered);
    absl::StatusOr<OutgoingRecords> joined =
        offered == 1 ? batches.front() : JoinSome(left, Offset{0}, kJoinedPlainBytesMax);
    // A huge or unreadable batch ends up alone, and passes as it is.
    if (offered > 1 && (!joined.ok() || joined->batch.size() > joined_bytes_max)) {
      count_max = offered / 2;
      continue;
    }
    const std::span<const OutgoingRecords> taken = batches.first(offered == 1 ? 1 : offered - left.size());
    joined->source_runs.clear();  // the headers do not show where there were holes
    for (const OutgoingRecords& each : taken)
      for (const SourceRun& run : each.source_runs) AddToRuns(joined->source_runs, run.first, run.count);
    joined->source_next = taken.back().source_next;
    joined->source_epoch = taken.back().source_epoch;
    joined->is_final = true;
    result.push_back(*std::move(joined));
    batches = batches.subspan(taken.size());
  }
  return result;
}

}  // namespace slipstream
