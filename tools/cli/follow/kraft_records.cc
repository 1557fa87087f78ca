#include "tools/cli/follow/kraft_records.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/record/record.h"
#include "log/record/record_batch.h"
#include "log/record/record_batch_writer.h"
#include "session/wire/encoder.h"
#include "tools/kraft/metadata_records.h"

namespace slipstream {
namespace {

constexpr std::byte kTopicRecordType{TopicRecord::kType};

// Clients ignore a leader whose epoch is below the last one they know. They may know later epochs than the records
// have, because a leader need not write.
constexpr int32_t kEpochsAhead = 1000;

// The versions are those that Kafka 3.7 and later can read.
constexpr int16_t kPartitionRecordVersion = 1;

struct ProducerIdsRecord {
  static constexpr uint32_t kType = 15;
  BrokerId broker;
  int64_t broker_epoch = 0;
  int64_t next_producer_id = 0;
  static void Describe(auto& visitor, auto& m) {
    visitor.Field("BrokerId", m.broker);
    visitor.Field("BrokerEpoch", m.broker_epoch);
    visitor.Field("NextProducerId", m.next_producer_id);
  }
};

template <class M>
void AppendTo(RecordBatchWriter& batch, const M& message, Timestamp now, int16_t version = 0) {
  EncodedFrame frame;
  wire_internal::Encoder encoder(frame, version, /*flexible=*/true);
  encoder.PutUnsignedVarint(1);  // version of this frame
  encoder.PutUnsignedVarint(M::kType);
  encoder.PutUnsignedVarint(static_cast<uint32_t>(version));
  encoder.Struct(message);
  SLIP_CHECK(encoder.Finish("record").ok());  // names of topics are short, and so are the settings
  batch.Append({.timestamp = now, .value = frame.bytes});
}

// Returns true for a batch that AddTopicsToBootstrap has written: each begins with a topic.
bool BeginsWithTopic(const RecordBatchView& batch) {
  RecordCursor records(batch);
  if (batch.is_control() || !records.Next()) return false;
  const std::optional<ByteSpan> value = records.record().value;
  return value && value->size() > 1 && (*value)[1] == kTopicRecordType;
}

void AppendTopic(RecordBatchWriter& batch, const BrokerToBegin& broker, const TopicToHandOver& topic, Timestamp now) {
  AppendTo(batch, TopicRecord{.name = topic.name, .topic_id = topic.id}, now);
  for (size_t i = 0; i < topic.latest_epochs.size(); ++i) {
    PartitionRecord partition;
    partition.partition = static_cast<int32_t>(i);
    partition.topic_id = topic.id;
    partition.replicas = partition.isr = {broker.id};
    partition.leader_epoch = {topic.latest_epochs[i].value + kEpochsAhead};
    partition.directories = {broker.log_dir};
    AppendTo(batch, partition, now, kPartitionRecordVersion);
  }
  TopicSettings settings = topic.settings;
  if (topic.name == "__consumer_offsets" || topic.name == "__transaction_state") settings["cleanup.policy"] = "compact";
  for (const auto& [name, value] : settings)
    AppendTo(batch, ConfigRecord{.resource = topic.name, .name = name, .value = value}, now);
}

}  // namespace

absl::StatusOr<std::vector<std::byte>> AddTopicsToBootstrap(ByteSpan bootstrap, const BrokerToBegin& broker,
                                                            const std::vector<TopicToHandOver>& topics, Timestamp now) {
  std::vector<RecordBatchView> kept;
  BatchWalker batches(bootstrap);
  while (batches.Next()) {
    if (!batches.batch().CrcValid()) return absl::DataLossError("a batch has a wrong CRC");
    if (!BeginsWithTopic(batches.batch())) kept.push_back(batches.batch());
  }
  SLIP_RETURN_IF_ERROR(batches.status());
  if (batches.valid_bytes() != bootstrap.size() || kept.empty()) return absl::DataLossError("the file ends too early");
  std::optional<RecordBatchView> footer;  // where readers stop
  if (kept.size() > 1 && kept.back().is_control()) {
    footer = kept.back();
    kept.pop_back();
  }
  std::vector<std::byte> content;
  const auto append = [&content](ByteSpan bytes) { content.insert(content.end(), bytes.begin(), bytes.end()); };
  for (const RecordBatchView& batch : kept) append(batch.bytes());
  Offset next = kept.back().next_offset();
  bool first = true;
  for (const TopicToHandOver& topic : topics) {
    RecordBatchWriter batch({.base_offset = next});
    AppendTopic(batch, broker, topic, now);
    // A new cluster counts producer ids from 0. The copy knows producers with these ids, and would take the records of
    // new ones for repetitions. Milliseconds x 2^20 is above the ids of every earlier cluster.
    if (std::exchange(first, false))
      AppendTo(batch, ProducerIdsRecord{.broker = broker.id, .next_producer_id = now.value << 20}, now);
    next = next + batch.record_count();
    SLIP_ASSIGN_OR_RETURN(const std::vector<std::byte> bytes, std::move(batch).Finish());
    append(bytes);
  }
  if (footer) {
    const size_t at = content.size();
    append(footer->bytes());
    StampBaseOffset(std::span(content).subspan(at), next);
  }
  return content;
}

}  // namespace slipstream
