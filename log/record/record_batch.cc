#include "log/record/record_batch.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <limits>

#include "log/base/check.h"
#include "log/base/trouble.h"
#include "log/record/crc32c.h"

namespace slipstream {
namespace {

constexpr int32_t kBatchLengthMin = static_cast<int32_t>(kBatchHeaderBytes - kBatchOverheadBytes);

bool AreOffsets(int64_t base, int32_t delta) {
  return base >= 0 && delta >= 0 && base <= std::numeric_limits<int64_t>::max() - delta - 1;
}

}  // namespace

int32_t AdvanceSequence(int32_t first, int32_t delta) {
  if (first < 0) return -1;
  const int64_t sequence = static_cast<int64_t>(first) + delta;
  return static_cast<int32_t>(sequence & std::numeric_limits<int32_t>::max());
}

bool RecordBatchView::CrcValid() const { return Crc32c(bytes_.subspan(BatchField::kAttributes)) == crc(); }

void StampBaseOffset(std::span<std::byte> batch, Offset base_offset) {
  WriteBigEndian<int64_t>(batch, BatchField::kBaseOffset, base_offset.value);
}

void StampLeaderEpoch(std::span<std::byte> batch, LeaderEpoch epoch) {
  WriteBigEndian<int32_t>(batch, BatchField::kPartitionLeaderEpoch, epoch.value);
}

void StampProducer(std::span<std::byte> batch, const ProducerStamp& producer, int16_t attributes_to_clear) {
  const std::span<std::byte> covered = batch.subspan(BatchField::kAttributes);  // by the CRC
  const std::span<std::byte> header = covered.first(kBatchHeaderBytes - BatchField::kAttributes);
  std::array<std::byte, kBatchHeaderBytes - BatchField::kAttributes> before;
  std::ranges::copy(header, before.begin());
  const uint32_t crc = RecordBatchView(batch).crc();
  WriteBigEndian<int16_t>(batch, BatchField::kAttributes,
                          static_cast<int16_t>(RecordBatchView(batch).attributes() & ~attributes_to_clear));
  WriteBigEndian<int64_t>(batch, BatchField::kProducerId, producer.producer_id);
  WriteBigEndian<int16_t>(batch, BatchField::kProducerEpoch, producer.producer_epoch);
  WriteBigEndian<int32_t>(batch, BatchField::kBaseSequence, producer.base_sequence);
  WriteBigEndian<uint32_t>(batch, BatchField::kCrc,
                           Crc32cWithNewBeginning(crc, before, header, covered.size() - header.size()));
}

void StampLogAppendTime(std::span<std::byte> batch, Timestamp now) {
  const int16_t attributes = RecordBatchView(batch).attributes();
  WriteBigEndian<int16_t>(batch, BatchField::kAttributes,
                          static_cast<int16_t>(attributes | BatchAttribute::kLogAppendTime));
  StampMaxTimestamp(batch, now);
}

void StampMaxTimestamp(std::span<std::byte> batch, Timestamp largest) {
  WriteBigEndian<int64_t>(batch, BatchField::kMaxTimestamp, largest.value);
  WriteBigEndian<uint32_t>(batch, BatchField::kCrc, Crc32c(ByteSpan(batch).subspan(BatchField::kAttributes)));
}

bool BatchWalker::Next() {
  const ByteSpan rest = bytes_.subspan(next_at_);
  if (rest.empty()) return false;
  if (rest.size() < kBatchHeaderBytes || !status_.ok()) return Stop(rest);
  const RecordBatchView view(rest);
  const auto length = ReadBigEndian<int32_t>(rest, BatchField::kLength);
  const int64_t base = view.base_offset().value;
  const int32_t delta = view.last_offset_delta();
  const size_t size = kBatchOverheadBytes + static_cast<size_t>(length);
  if (view.magic() != 2 || length < kBatchLengthMin || rest.size() < size || !AreOffsets(base, delta))
    return Stop(rest);
  batch_ = rest.first(size);
  batch_at_ = next_at_;
  next_at_ += size;
  // Each header says where the next one is, so each cache miss would wait for the one before: a tenth of the CPU time
  // of a catch-up with batches of one record. Batches that follow each other mostly have about the same size.
  constexpr size_t kBatchesAhead = 8;
  if (kBatchesAhead * size < rest.size()) __builtin_prefetch(rest.data() + kBatchesAhead * size);
  return true;
}

bool BatchWalker::Stop(ByteSpan rest) {
  if (!status_.ok() || rest.size() < kBatchOverheadBytes) return false;
  const auto corrupt = [&](const auto&... what) {
    status_ = absl::DataLossError(absl::StrCat("record batch at byte ", (start_ + next_at_).value, ": ", what...));
    return false;
  };
  const auto length = ReadBigEndian<int32_t>(rest, BatchField::kLength);
  if (length < kLegacyMessageBytesMin) return corrupt("length ", length, " below ", kLegacyMessageBytesMin);
  if (rest.size() < kBatchPrefixBytes) return false;
  const auto magic = static_cast<int8_t>(rest[BatchField::kMagic]);
  if (magic == 0 || magic == 1) {
    status_ = WithTrouble(absl::UnimplementedError(absl::StrCat("record batch at byte ", (start_ + next_at_).value,
                                                                ": message format ", magic, " (before Kafka 0.11)")),
                          TroubleKind::kOldFormat);
    return false;
  }
  if (magic != 2) return corrupt("magic ", magic, " is not 0, 1 or 2");
  if (length < kBatchLengthMin) return corrupt("length ", length, " below ", kBatchLengthMin);
  if (rest.size() < kBatchOverheadBytes + static_cast<size_t>(length)) return false;
  const RecordBatchView view(rest);
  SLIP_CHECK(!AreOffsets(view.base_offset().value, view.last_offset_delta()));
  return corrupt("base offset ", view.base_offset().value, " with last offset delta ", view.last_offset_delta());
}

}  // namespace slipstream
