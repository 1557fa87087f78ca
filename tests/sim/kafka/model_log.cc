#include "tests/sim/kafka/model_log.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "log/base/check.h"
#include "log/record/compression.h"
#include "log/record/record.h"
#include "log/record/record_batch_writer.h"

namespace slipstream::kafka_sim {
namespace {

constexpr std::chrono::milliseconds kProducersKept = std::chrono::hours(24);  // producer.id.expiration.ms
constexpr size_t kBatchesKnown = 5;                                           // of each producer
constexpr size_t kPlainBytesMax = 16 << 20;
constexpr size_t kActiveBatches = 2;  // the cleaner leaves the last segment alone

void AppendModelRecord(const ModelRecord& record, int32_t offset_delta, RecordBatchWriter& writer) {
  NewRecord added{.timestamp = record.timestamp, .key = AsBytes(record.key)};
  const RecordHeader header{record.tombstone_header, AsBytes(record.value)};
  if (record.tombstone_header.empty())
    added.value = AsBytes(record.value);
  else
    added.headers = {&header, 1};
  writer.AppendAt(offset_delta, added);
}

BatchOptions OptionsOf(const RecordBatchView& batch) {
  return {.base_offset = batch.base_offset(),
          .partition_leader_epoch = batch.partition_leader_epoch(),
          .compression = static_cast<Compression>(batch.compression_code()),
          .producer_id = batch.producer_id(),
          .producer_epoch = batch.producer_epoch(),
          .base_sequence = batch.base_sequence(),
          .is_transactional = batch.is_transactional()};
}

bool IsAbortMarker(const RecordBatchView& marker) {
  const std::string key = RecordsOf(marker.bytes()).at(0).key;
  return ParseControlType(AsBytes(key)).value() == ControlType::kAbort;
}

}  // namespace

std::vector<ModelRecord> RecordsOf(ByteSpan batch) {
  const RecordBatchView view(batch);
  std::vector<std::byte> storage;
  const absl::StatusOr<ByteSpan> plain = PlainRecords(view, kPlainBytesMax, storage);
  SLIP_CHECK(plain.ok());
  std::vector<ModelRecord> records;
  RecordCursor cursor(view, *plain);
  while (cursor.Next()) {
    const Record& record = cursor.record();
    records.push_back({record.offset, record.timestamp, std::string(AsText(record.key.value_or(ByteSpan()))),
                       std::string(AsText(record.value.value_or(ByteSpan())))});
    if (record.value) continue;
    const RecordHeader header = RecordHeaders(record.headers).Next().value_or(RecordHeader{"none", std::nullopt});
    records.back().tombstone_header = std::string(header.key);
    records.back().value = std::string(AsText(header.value.value_or(ByteSpan())));
  }
  SLIP_CHECK(cursor.status().ok());
  return records;
}

Offset ModelLog::last_stable() const {
  Offset stable = end_;
  for (const auto& [producer, first] : open_) stable = std::min(stable, first);
  return stable;
}

LeaderEpoch ModelLog::last_batch_epoch() const {
  return batches_.empty() ? LeaderEpoch() : batches_.back().view().partition_leader_epoch();
}

void ModelLog::Add(std::vector<std::byte> bytes) {
  const RecordBatchView batch(bytes);
  SLIP_CHECK(batch.base_offset() == end_);
  if (batch.partition_leader_epoch() > leader_epoch()) epochs_.emplace_back(batch.partition_leader_epoch(), end_);

  if (!batch.is_control()) {
    if (batch.is_transactional()) open_.try_emplace(batch.producer_id(), end_);
  } else if (const auto open = open_.extract(batch.producer_id()); open && IsAbortMarker(batch)) {
    aborted_.push_back({batch.producer_id(), open.mapped(), end_});
  }

  end_ = batch.next_offset();
  batches_.push_back({std::move(bytes)});
}

void ModelLog::TruncateTo(Offset offset) {
  ModelLog kept;
  for (Batch& batch : batches_)
    if (batch.view().next_offset() <= offset) kept.Add(std::move(batch.bytes));
  *this = std::move(kept);
}

void ModelLog::LoseEnd(Offset offset) {
  ModelLog kept;
  kept.start_ = kept.end_ = start_;
  for (Batch& batch : batches_) {
    if (batch.view().next_offset() > offset) break;
    kept.end_ = batch.view().base_offset();
    kept.Add(std::move(batch.bytes));
  }
  kept.epochs_ = epochs_;
  for (auto& [epoch, first] : kept.epochs_) first = std::min(first, kept.end_);
  for (auto& [id, producer] : producers_) {
    std::erase_if(producer.last, [&](const Written& written) { return written.offset >= kept.end_; });
    if (!producer.last.empty()) kept.producers_[id] = producer;
  }
  *this = std::move(kept);
}

void ModelLog::Append(const std::vector<ModelRecord>& records, const WhoWrites& who, Compression compression) {
  RecordBatchWriter writer({.base_offset = end_,
                            .partition_leader_epoch = leader_epoch(),
                            .compression = compression,
                            .producer_id = who.producer.producer_id,
                            .producer_epoch = who.producer.producer_epoch,
                            .base_sequence = who.producer.base_sequence,
                            .is_transactional = who.is_transactional});
  for (const ModelRecord& record : records) AppendModelRecord(record, writer.record_count(), writer);
  absl::StatusOr<std::vector<std::byte>> bytes = std::move(writer).Finish();
  SLIP_CHECK(bytes.ok());
  Add(*std::move(bytes));
}

void ModelLog::EndTransaction(const ProducerStamp& producer, ControlType how) {
  SLIP_CHECK(open_.contains(producer.producer_id));
  RecordBatchWriter writer({.base_offset = end_,
                            .partition_leader_epoch = leader_epoch(),
                            .producer_id = producer.producer_id,
                            .producer_epoch = producer.producer_epoch,
                            .is_transactional = true,
                            .is_control = true});
  std::vector<std::byte> key, value;
  AppendBigEndian<int16_t>(key, 0);  // version
  AppendBigEndian<int16_t>(key, static_cast<int16_t>(how));
  AppendBigEndian<int16_t>(value, 0);
  AppendBigEndian<int32_t>(value, 0);  // the coordinator's epoch
  writer.Append({.timestamp = Timestamp{0}, .key = ByteSpan(key), .value = ByteSpan(value)});
  absl::StatusOr<std::vector<std::byte>> bytes = std::move(writer).Finish();
  SLIP_CHECK(bytes.ok());
  Add(*std::move(bytes));
}

ModelLog::Appended ModelLog::Produce(ByteSpan bytes) {
  const RecordBatchView batch(bytes);
  SLIP_CHECK(batch.CrcValid());
  const auto known = producers_.find(batch.producer_id());
  if (known != producers_.end()) {
    const Producer& producer = known->second;
    for (const Written& written : producer.last)
      if (producer.epoch == batch.producer_epoch() && written.first_sequence == batch.base_sequence() &&
          written.last_sequence == batch.last_sequence())
        return {.base_offset = written.offset, .append_time = written.timestamp, .is_there_already = true};
    if (batch.producer_epoch() < producer.epoch) return {.error = KafkaError::kInvalidProducerEpoch};
    const int32_t next =
        batch.producer_epoch() > producer.epoch ? 0 : AdvanceSequence(producer.last.back().last_sequence, 1);
    if (batch.base_sequence() != next) return {.error = KafkaError::kOutOfOrderSequenceNumber};
  }
  const Offset at = end_;
  std::vector<std::byte> copy(bytes.begin(), bytes.end());
  StampBaseOffset(copy, at);
  StampLeaderEpoch(copy, leader_epoch());
  Add(std::move(copy));
  Producer& producer = producers_[batch.producer_id()];
  if (producer.epoch != batch.producer_epoch()) producer.last.clear();
  producer.epoch = batch.producer_epoch();
  producer.last.push_back({batch.base_sequence(), batch.last_sequence(), at, batch.max_timestamp()});
  if (producer.last.size() > kBatchesKnown) producer.last.pop_front();
  return {.base_offset = at, .is_unchecked = known == producers_.end()};
}

void ModelLog::Read(Offset from, ReadLimit limit, bool committed_only, std::vector<std::byte>& memory,
                    PartitionData& data) const {
  const Offset read_to = committed_only ? last_stable() : end_;
  if (from < start_ || from > end_) {
    data.error_code = KafkaError::kOffsetOutOfRange;
    return;
  }
  Offset next = from;
  for (const Batch& batch : batches_) {
    if (batch.view().next_offset() <= from) continue;
    const bool fits =
        memory.empty() || (memory.size() < limit.bytes_enough && memory.size() + batch.bytes.size() <= limit.bytes_max);
    if (batch.view().base_offset() >= read_to || !fits) break;
    memory.insert(memory.end(), batch.bytes.begin(), batch.bytes.end());
    next = batch.view().next_offset();
  }
  data.records.bytes = memory;
  if (!committed_only) return;
  data.aborted_transactions.emplace();
  for (const Aborted& aborted : aborted_)
    if (aborted.last >= from && aborted.first < next)
      data.aborted_transactions->push_back({aborted.producer_id, aborted.first});
}

EpochEndOffset ModelLog::EndOfEpoch(LeaderEpoch epoch) const {
  for (size_t i = epochs_.size(); i-- > 0;)
    if (epochs_[i].first <= epoch) return {epochs_[i].first, i + 1 < epochs_.size() ? epochs_[i + 1].second : end_};
  return {LeaderEpoch{-1}, Offset{-1}};
}

std::optional<Offset> ModelLog::OffsetAt(Timestamp timestamp) const {
  for (const Batch& batch : batches_)
    for (const ModelRecord& record : RecordsOf(batch.bytes))
      if (record.timestamp >= timestamp && record.offset >= start_) return record.offset;
  return std::nullopt;
}

std::map<std::string, std::string> ModelLog::LiveValues() const {
  std::map<std::string, std::string> values;
  for (const Batch& batch : batches_) {
    for (const ModelRecord& record : RecordsOf(batch.bytes)) {
      if (record.tombstone_header.empty())
        values[record.key] = record.value;
      else
        values.erase(record.key);
    }
  }
  return values;
}

std::vector<Offset> ModelLog::OffsetsBelow(Offset end) const {
  std::vector<Offset> left;
  for (const Batch& batch : batches_) {
    if (batch.view().base_offset() >= end) break;
    for (const ModelRecord& record : RecordsOf(batch.bytes))
      if (record.offset >= start_ && record.offset < end) left.push_back(record.offset);
  }
  return left;
}

void ModelLog::ForgetProducers(Timestamp now) {
  std::erase_if(producers_, [&](const auto& producer) {
    return now.value - producer.second.last.back().timestamp.value >= kProducersKept.count();
  });
}

void ModelLog::ForgetEarlierBatches() {
  for (auto& [id, producer] : producers_) producer.last.erase(producer.last.begin(), producer.last.end() - 1);
}

void ModelLog::RemoveBelow(Offset start) {
  start_ = std::clamp(start, start_, end_);
  while (!batches_.empty() && batches_.front().view().next_offset() <= start_) batches_.pop_front();
}

void ModelLog::Compact(sim::Random& random, const std::function<void(Offset)>& removed) {
  const Offset stable = last_stable();
  std::map<std::string, Offset> last;
  std::set<Offset> aborted;
  const auto is_aborted = [&](const RecordBatchView& batch) {
    return batch.is_transactional() && std::ranges::any_of(aborted_, [&](const Aborted& transaction) {
             return transaction.producer_id == batch.producer_id() && transaction.first <= batch.base_offset() &&
                    batch.base_offset() < transaction.last;
           });
  };
  size_t cleaned = 0;
  for (; cleaned + kActiveBatches < batches_.size() && batches_[cleaned].view().next_offset() <= stable; ++cleaned)
    if (const RecordBatchView batch = batches_[cleaned].view(); !batch.is_control() && !is_aborted(batch))
      for (const ModelRecord& record : RecordsOf(batch.bytes())) last[record.key] = record.offset;
  std::deque<Batch> left;
  for (size_t i = 0; i < batches_.size(); ++i) {
    const RecordBatchView batch = batches_[i].view();
    if (i >= cleaned || batch.is_control()) {
      left.push_back(std::move(batches_[i]));
      continue;
    }
    RecordBatchWriter writer(OptionsOf(batch));
    for (const ModelRecord& record : RecordsOf(batch.bytes())) {
      if (is_aborted(batch) || last.at(record.key) != record.offset ||
          (!record.tombstone_header.empty() && random.Chance({1, 2}))) {
        removed(record.offset);
        continue;
      }
      AppendModelRecord(record, static_cast<int32_t>(record.offset - batch.base_offset()), writer);
    }
    // The last batch of a producer stays, if only its header.
    if (writer.record_count() == 0 && random.Chance({1, 2})) continue;
    writer.SkipTo(batch.last_offset_delta() + 1);
    absl::StatusOr<std::vector<std::byte>> bytes = std::move(writer).Finish();
    SLIP_CHECK(bytes.ok());
    left.push_back({*std::move(bytes)});
  }
  batches_ = std::move(left);
}

}  // namespace slipstream::kafka_sim
