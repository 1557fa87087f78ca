#include "broker/requests/produce_checks.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "log/record/compression.h"
#include "log/record/record.h"
#include "log/record/record_scan.h"

namespace slipstream {
namespace {

constexpr int16_t kZstdFromVersion = 7;
// Unpacking a megabyte takes 1 to 3 ms, during which nobody else is served.
constexpr size_t kPlainBytesAtOnce = 1 << 20;
// Of one batch: more takes longer than a second.
constexpr size_t kPlainBytesMax = 256 << 20;

ProduceVerdict Refuse(KafkaError error, absl::string_view why) { return {error, std::string(why.data(), why.size())}; }
ProduceVerdict Invalid(absl::string_view why) { return Refuse(KafkaError::kInvalidRecord, why); }

ProduceVerdict CheckHeader(RecordBatchView batch, int16_t version) {
  const int32_t count = batch.record_count();
  if (batch.base_offset() != Offset{0})
    return Invalid(absl::StrCat("the base offset should be 0, it is ", batch.base_offset().value));
  if (count <= 0 || int64_t{batch.last_offset_delta()} + 1 != count)
    return Invalid(
        absl::StrCat("record count ", count, " and last offset delta ", batch.last_offset_delta(), " disagree"));
  if (batch.is_control()) return Invalid("clients may not write control batches");
  if (batch.has_log_append_time()) return Invalid("producers may not set the log append time");
  if (batch.is_transactional() && batch.producer_id() < 0) return Invalid("a transaction needs a producer id");
  if (batch.producer_id() >= 0 && (batch.base_sequence() < 0 || batch.producer_epoch() < 0))
    return Invalid("a producer id needs an epoch and a sequence");
  if (batch.compression_code() > static_cast<int8_t>(Compression::kZstd))
    return Refuse(KafkaError::kUnsupportedCompressionType, absl::StrCat("compression type ", batch.compression_code()));
  if (batch.compression_code() == static_cast<int8_t>(Compression::kZstd) && version < kZstdFromVersion)
    return Refuse(KafkaError::kUnsupportedCompressionType, "zstd needs a newer produce version");
  return {};
}

ProduceVerdict OfUnpacking(const absl::Status& status) {
  if (status.ok()) return {};
  return Refuse(absl::IsResourceExhausted(status) ? KafkaError::kMessageTooLarge : KafkaError::kCorruptMessage,
                status.message());
}

// Checks the records of a batch one after the other.
class RecordChecks {
 public:
  RecordChecks(RecordBatchView batch, bool keys_needed, const RecordLimits& limits)
      : expected_(batch.base_offset()),
        keys_needed_(keys_needed),
        is_compressed_(batch.compression_code() != 0),
        limits_(limits) {
    if (!is_compressed_) limits_.decompressed_bytes_max = RecordLimits().decompressed_bytes_max;
  }

  // Returns false if the batch is wrong whatever comes next: offset deltas must rise by one from 0.
  bool Add(const ScannedRecord& record) {
    if (record.offset != expected_ || record.body_bytes > limits_.decompressed_bytes_max) {
      RefuseBatch(record);
      return false;
    }
    if (keys_needed_ && !record.has_key)
      AddKeyless();
    else if (record.timestamp < limits_.earliest || record.timestamp > limits_.latest)
      AddOutOfTime(record.timestamp);

    max_timestamp_ = std::max(max_timestamp_, record.timestamp);
    if (record.timestamp != Timestamp{}) facts_.min_timestamp = std::min(facts_.min_timestamp, record.timestamp);
    if (is_compressed_)
      facts_.unpacked_record_bytes_max = std::max<int64_t>(facts_.unpacked_record_bytes_max, record.body_bytes);
    facts_.lacks_key |= !record.has_key;
    expected_ = expected_ + 1;
    return true;
  }
  ProduceVerdict TakeVerdict() {
    verdict_.max_timestamp = max_timestamp_;
    verdict_.facts = facts_;
    return std::move(verdict_);
  }

 private:
  [[gnu::cold]] void RefuseBatch(const ScannedRecord& record) {
    if (record.offset != expected_) {
      verdict_ = Invalid(absl::StrCat("record ", expected_.value, " has offset delta ", record.offset.value));
    } else {
      verdict_ = Invalid(absl::StrCat("record ", expected_.value, " unpacks to ", record.body_bytes,
                                      " bytes, max.decompressed.message.bytes is ", limits_.decompressed_bytes_max));
    }
  }
  [[gnu::cold]] void AddKeyless() {
    if (verdict_.error == KafkaError::kNone)
      verdict_ = Invalid("a record has no key, and the topic is compacted by keys");
    NameRecord();
  }
  // As in Kafka, this error wins over that of a missing key.
  [[gnu::cold]] void AddOutOfTime(Timestamp timestamp) {
    if (timestamp == Timestamp{}) return;  // the record has none
    if (std::exchange(verdict_.error, KafkaError::kInvalidTimestamp) != KafkaError::kInvalidTimestamp) {
      const bool is_late = timestamp > limits_.latest;
      verdict_.message = absl::StrCat("record ", expected_.value, " has timestamp ", timestamp.value,
                                      is_late ? ", message.timestamp.after.max.ms allows at most "
                                              : ", message.timestamp.before.max.ms allows at least ",
                                      is_late ? limits_.latest.value : limits_.earliest.value);
    }
    NameRecord();
  }
  void NameRecord() {
    if (verdict_.records.size() < ProduceVerdict::kRecordsMax)
      verdict_.records.push_back(static_cast<int32_t>(expected_.value));
  }

  Offset expected_;
  const bool keys_needed_, is_compressed_;
  RecordLimits limits_;
  Timestamp max_timestamp_;
  RecordFacts facts_;
  ProduceVerdict verdict_;
};

ProduceVerdict CheckInside(RecordBatchView batch, bool keys_needed, const RecordLimits& limits) {
  std::vector<std::byte> storage;
  const absl::StatusOr<ByteSpan> plain = PlainRecords(batch, kPlainBytesAtOnce, storage);
  if (absl::IsResourceExhausted(plain.status()))
    return {.is_large = true, .facts = {.unpacked_bytes = kPlainBytesAtOnce}};
  if (!plain.ok()) return OfUnpacking(plain.status());
  RecordCursor cursor(batch, *plain);
  RecordChecks checks(batch, keys_needed, limits);
  while (cursor.Next()) {
    const Record& record = cursor.record();
    if (!checks.Add({record.offset, record.key.has_value(), record.timestamp, cursor.body_bytes()}))
      return checks.TakeVerdict();
  }
  if (!cursor.status().ok()) return Invalid(cursor.status().message());

  ProduceVerdict verdict = checks.TakeVerdict();
  verdict.facts.unpacked_bytes = storage.size();
  return verdict;
}

}  // namespace

RecordLimits RecordLimitsOf(const LogConfig& topic, Clock& clock) {
  constexpr std::chrono::milliseconds kNoLimit = std::chrono::milliseconds::max();
  RecordLimits limits{.decompressed_bytes_max = topic.record_bytes_max};
  if (topic.log_append_time) return limits;
  if (topic.timestamp_before_max != kNoLimit)
    limits.earliest = Timestamp{clock.WallTime().value - topic.timestamp_before_max.count()};
  if (topic.timestamp_after_max != kNoLimit) limits.latest = Later(clock.WallTime(), topic.timestamp_after_max);
  return limits;
}

ProduceVerdict CheckProducedRecords(ByteSpan records, int16_t version, int32_t batch_bytes_max, bool compacted,
                                    const RecordLimits& limits) {
  BatchWalker walker(records);
  if (!walker.Next()) {
    if (absl::IsUnimplemented(walker.status())) return Invalid("only batches of magic 2 are accepted");
    return walker.status().ok() ? Invalid("there must be exactly one batch, there is none")
                                : Refuse(KafkaError::kCorruptMessage, walker.status().message());
  }
  const RecordBatchView batch = walker.batch();
  if (batch.bytes().size() != records.size())
    return Invalid("there must be exactly one batch, but there is more data after the first");
  if (records.size() > static_cast<size_t>(batch_bytes_max))
    return Refuse(KafkaError::kMessageTooLarge,
                  absl::StrCat("batch of ", records.size(), " bytes, ", batch_bytes_max, " is the most allowed"));
  if (!batch.CrcValid()) return Refuse(KafkaError::kCorruptMessage, "the CRC is wrong");
  ProduceVerdict verdict = CheckHeader(batch, version);
  return verdict.error == KafkaError::kNone ? CheckInside(batch, compacted, limits) : verdict;
}

ProduceVerdict CheckForAnyTopic(ByteSpan records, int16_t version) {
  return CheckProducedRecords(records, version, std::numeric_limits<int32_t>::max(), /*compacted=*/false);
}

bool HoldsForTopic(const ProduceVerdict& for_any_topic, ByteSpan records, int32_t batch_bytes_max, bool compacted,
                   const RecordLimits& limits) {
  if (for_any_topic.error != KafkaError::kNone || records.size() > static_cast<size_t>(batch_bytes_max)) return false;

  const RecordFacts& facts = for_any_topic.facts;
  const bool is_in_time = facts.min_timestamp >= limits.earliest && for_any_topic.max_timestamp <= limits.latest;
  const bool has_its_keys = !compacted || !facts.lacks_key;
  return is_in_time && has_its_keys && facts.unpacked_record_bytes_max <= limits.decompressed_bytes_max;
}

ProduceVerdict CheckLargeRecords(RecordBatchView batch, bool compacted, const RecordLimits& limits) {
  RecordChecks checks(batch, compacted, limits);
  bool is_wrong = false;
  RecordScan scan(batch, [&](const ScannedRecord& record) {
    is_wrong = !checks.Add(record);
    return is_wrong ? absl::CancelledError() : absl::OkStatus();
  });
  absl::Status read;
  const absl::Status unpacked =
      DecompressPiecewise(static_cast<Compression>(batch.compression_code()), batch.records(), kPlainBytesMax,
                          [&](ByteSpan piece) { return read = scan.Read(piece); });
  if (is_wrong) return checks.TakeVerdict();
  if (read.ok() && !unpacked.ok()) return OfUnpacking(unpacked);
  if (read.ok()) read = scan.Finish();
  return read.ok() ? checks.TakeVerdict() : Invalid(read.message());
}

}  // namespace slipstream
