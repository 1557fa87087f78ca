#include "audit/batch_difference.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "log/base/bytes.h"

#include "log/record/compression.h"
#include "log/record/record.h"

namespace slipstream {
namespace {

constexpr size_t kComparedRecordsBytesMax = 1 << 30;  // of a batch, decompressed

struct Field {
  const char* name;
  size_t at, bytes;
};
// The three most useful fields come first, then the others in the order of the layout (LOG-01).
constexpr std::array<Field, 13> kFields = {{{"base offset", BatchField::kBaseOffset, 8},
                                            {"last offset delta", BatchField::kLastOffsetDelta, 4},
                                            {"crc", BatchField::kCrc, 4},
                                            {"length", BatchField::kLength, 4},
                                            {"partition leader epoch", BatchField::kPartitionLeaderEpoch, 4},
                                            {"magic", BatchField::kMagic, 1},
                                            {"attributes", BatchField::kAttributes, 2},
                                            {"base timestamp", BatchField::kBaseTimestamp, 8},
                                            {"max timestamp", BatchField::kMaxTimestamp, 8},
                                            {"producer id", BatchField::kProducerId, 8},
                                            {"producer epoch", BatchField::kProducerEpoch, 2},
                                            {"base sequence", BatchField::kBaseSequence, 4},
                                            {"record count", BatchField::kRecordCount, 4}}};

std::string FieldValue(ByteSpan batch, const Field& field) {
  if (field.at == BatchField::kCrc)
    return absl::StrCat("0x", absl::Hex(ReadBigEndian<uint32_t>(batch, field.at), absl::kZeroPad8));
  switch (field.bytes) {
    case 1: return absl::StrCat(static_cast<int>(batch[field.at]));
    case 2: return absl::StrCat(ReadBigEndian<int16_t>(batch, field.at));
    case 4: return absl::StrCat(ReadBigEndian<int32_t>(batch, field.at));
    default: return absl::StrCat(ReadBigEndian<int64_t>(batch, field.at));
  }
}

bool SameOrBothNull(const std::optional<ByteSpan>& a, const std::optional<ByteSpan>& b) {
  return a && b ? AsText(*a) == AsText(*b) : a.has_value() == b.has_value();
}

bool SameContent(Record a, Record b) {
  if (a.headers.remaining() != b.headers.remaining()) return false;
  while (const std::optional<RecordHeader> header = a.headers.Next()) {
    const std::optional<RecordHeader> other = b.headers.Next();
    if (header->key != other->key || !SameOrBothNull(header->value, other->value)) return false;
  }
  return a.timestamp == b.timestamp && SameOrBothNull(a.key, b.key) && SameOrBothNull(a.value, b.value);
}

}  // namespace

std::string Difference::Describe() const {
  const std::string values = absl::StrCat(a.empty() ? "" : "A ", a, a.empty() || b.empty() ? "" : ", ",  //
                                          b.empty() ? "" : "B ", b);
  if (topic_partitions > 0) return absl::StrCat(partition.topic, ": topic: ", values);
  return absl::StrCat(partition.ToString(), offset ? absl::StrCat(" at offset ", offset->value) : "", ": ", field, ": ",
                      values);
}

bool SameBytes(const RecordBatchView& a, const RecordBatchView& b) {
  return a.bytes().size() == b.bytes().size() && std::memcmp(a.bytes().data(), b.bytes().data(), a.bytes().size()) == 0;
}

bool SameExceptEpoch(const RecordBatchView& a, const RecordBatchView& b) {
  return a.base_offset() == b.base_offset() &&
         AsText(a.bytes().subspan(BatchField::kMagic)) == AsText(b.bytes().subspan(BatchField::kMagic));
}

bool IsCompactedFrom(const RecordBatchView& cleaned, const RecordBatchView& whole) {
  if (cleaned.base_offset() != whole.base_offset() || cleaned.last_offset() != whole.last_offset()) return false;
  std::vector<std::byte> cleaned_storage, whole_storage;
  const absl::StatusOr<ByteSpan> cleaned_plain = PlainRecords(cleaned, kComparedRecordsBytesMax, cleaned_storage);
  const absl::StatusOr<ByteSpan> whole_plain = PlainRecords(whole, kComparedRecordsBytesMax, whole_storage);
  if (!cleaned_plain.ok() || !whole_plain.ok()) return false;
  RecordCursor kept(cleaned, *cleaned_plain), all(whole, *whole_plain);
  while (kept.Next()) {
    bool found = false;
    while (!found && all.Next()) found = all.record().offset == kept.record().offset;
    if (!found || !SameContent(kept.record(), all.record())) return false;
  }
  return kept.status().ok();
}

Difference Explain(const TopicPartition& partition, const RecordBatchView& a, const RecordBatchView& b) {
  const Offset offset = std::min(a.base_offset(), b.base_offset());
  for (const Field& field : kFields) {
    if (std::memcmp(a.bytes().data() + field.at, b.bytes().data() + field.at, field.bytes) != 0)
      return {partition, offset, field.name, FieldValue(a.bytes(), field), FieldValue(b.bytes(), field)};
  }
  const size_t at = static_cast<size_t>(std::ranges::mismatch(a.bytes(), b.bytes()).in1 - a.bytes().begin());
  const auto hex = [at](const RecordBatchView& batch) {
    return absl::StrCat("0x", absl::Hex(static_cast<unsigned>(batch.bytes()[at]), absl::kZeroPad2));
  };
  return {partition, offset, absl::StrCat("byte ", at, " of the batch"), hex(a), hex(b)};
}

}  // namespace slipstream
