#include "tools/backup/coordinator_records.h"

#include <absl/strings/str_cat.h>

namespace slipstream {
namespace {

constexpr int16_t kOffsetKeyVersion = 1;  // and below; higher ones are other kinds of records
constexpr int16_t kOffsetValueWithEpoch = 3, kOffsetValueFlexible = 4;
constexpr int16_t kTransactionKeyVersion = 0, kTransactionValueFlexible = 1;
constexpr uint32_t kClientTransactionVersionTag = 2;

std::string ReadText(ByteCursor& in, bool flexible) {
  return std::string(in.Text(flexible ? int64_t{in.UnsignedVarint()} - 1 : in.Int16()));
}

int64_t ReadCount(ByteCursor& in, bool flexible) { return flexible ? int64_t{in.UnsignedVarint()} - 1 : in.Int32(); }

// Reads the tagged fields of a flexible struct. Returns the one with this tag; empty: it has none.
ByteSpan ReadTaggedFields(ByteCursor& in, std::optional<uint32_t> wanted) {
  ByteSpan found;
  for (uint32_t left = in.UnsignedVarint(); left > 0 && !in.failed(); --left) {
    const uint32_t tag = in.UnsignedVarint();
    const ByteSpan field = in.Bytes(in.UnsignedVarint());
    if (tag == wanted) found = field;
  }
  return found;
}

void AppendText(std::vector<std::byte>& out, absl::string_view text) {
  AppendBigEndian<int16_t>(out, static_cast<int16_t>(text.size()));
  out.insert(out.end(), AsBytes(text).begin(), AsBytes(text).end());
}

absl::Status Unreadable(const Record& record) {
  return absl::DataLossError(absl::StrCat("the record at offset ", record.offset.value, " cannot be read"));
}

}  // namespace

absl::StatusOr<std::optional<OffsetRecord>> ParseOffsetRecord(const Record& record) {
  ByteCursor key(record.key.value_or(ByteSpan()));
  if (key.Int16() > kOffsetKeyVersion) return std::nullopt;
  OffsetRecord parsed;
  parsed.group = ReadText(key, false);
  parsed.partition.topic = ReadText(key, false);
  parsed.partition.partition = key.Int32();
  if (key.failed()) return Unreadable(record);
  if (!record.value) return parsed;
  // Kafka adds only tagged fields to flexible versions, so later ones can be read too.
  ByteCursor value(*record.value);
  const int16_t version = value.Int16();
  const Offset offset{value.Int64()};
  if (version >= kOffsetValueWithEpoch) value.Int32();
  parsed.committed = {offset, ReadText(value, version >= kOffsetValueFlexible)};
  if (value.failed()) return Unreadable(record);
  return parsed;
}

KeyAndValue WriteOffsetRecord(const std::string& group, const TopicPartition& partition, const GroupPosition& committed,
                              Timestamp now) {
  KeyAndValue record;
  AppendBigEndian<int16_t>(record.key, kOffsetKeyVersion);
  AppendText(record.key, group);
  AppendText(record.key, partition.topic);
  AppendBigEndian<int32_t>(record.key, partition.partition);
  AppendBigEndian<int16_t>(record.value, kOffsetValueWithEpoch);
  AppendBigEndian<int64_t>(record.value, committed.offset.value);
  AppendBigEndian<int32_t>(record.value, LeaderEpoch{}.value);
  AppendText(record.value, committed.metadata);
  AppendBigEndian<int64_t>(record.value, now.value);
  return record;
}

absl::StatusOr<std::optional<TransactionLogRecord>> ParseTransactionRecord(const Record& record) {
  ByteCursor key(record.key.value_or(ByteSpan()));
  if (key.Int16() != kTransactionKeyVersion || !record.value) return std::nullopt;
  TransactionLogRecord parsed;
  parsed.transactional_id = ReadText(key, false);
  ByteCursor value(*record.value);
  const bool flexible = value.Int16() >= kTransactionValueFlexible;
  parsed.producer_id = value.Int64();
  parsed.producer_epoch = value.Int16();
  value.Int32();  // the timeout
  parsed.status = static_cast<TransactionStatus>(value.Int8());
  for (int64_t topics = ReadCount(value, flexible); topics > 0 && !value.failed(); --topics) {
    const std::string topic = ReadText(value, flexible);
    for (int64_t left = ReadCount(value, flexible); left > 0 && !value.failed(); --left)
      parsed.partitions.push_back({topic, value.Int32()});
    if (flexible) ReadTaggedFields(value, std::nullopt);
  }
  value.Int64();  // the time of the last update
  parsed.started = {value.Int64()};
  if (flexible) parsed.has_own_epoch = ByteCursor(ReadTaggedFields(value, kClientTransactionVersionTag)).Int16() >= 2;
  if (key.failed() || value.failed()) return Unreadable(record);
  return parsed;
}

}  // namespace slipstream
