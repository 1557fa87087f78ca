#include "tests/sim/link/workload.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/clock.h"
#include "log/record/record_batch_writer.h"

namespace slipstream::link_sim {
namespace {

constexpr int32_t kSourceTopicsMax = 5, kSourcePartitionsMax = 4;

bool CreateTopic(ModelCluster& cluster, CreatableTopic topic) {
  const CreateTopicsRequest request{.topics = {std::move(topic)}};
  return cluster.controller().Ask(request).topics.front().error_code == KafkaError::kNone;
}

}  // namespace

Workload::Workload(World& world, const LinkOptions& options, ModelCluster& source, ModelCluster& target)
    : world_(world), options_(options), source_(source), target_(target) {
  CreateTopic(source, {kOffsetsTopic, 1, 1, {}, {}});
  CreateTopic(target, {kOffsetsTopic, 1, static_cast<int16_t>(options.target.brokers), {}, {}});
  for (const auto& [id, broker] : target.brokers())
    target_producers_.push_back(target.TakeProducerId(id));  // so each has a block of low ids
  while (topics_ < options.source.topics) AddTopic();
  for (int64_t batches = world.random.Between(0, 30); batches > 0; --batches) Produce();
}

void Workload::AddTopic() {
  const auto partitions = static_cast<int32_t>(world_.random.Between(1, 2));
  const std::string name = absl::StrCat("t", topics_);
  if (!CreateTopic(source_, {name, partitions, 1, {}, {{"min.insync.replicas", "2"}, {"retention.ms", "86400000"}}}))
    return;
  ++topics_;
  world_.trace.Tell("source: topic ", name, " appears with ", partitions, " partitions");
}

std::string Workload::PickTopic() { return absl::StrCat("t", world_.random.Between(0, topics_ - 1)); }

int64_t Workload::ProducerOf(const std::string& topic) const {
  return options_.source.first_producer_id + (topic.back() - '0');
}

void Workload::ChangeTopics() {
  if (topics_ < kSourceTopicsMax && world_.random.Chance({1, 2})) return AddTopic();
  const std::string topic = PickTopic();
  const auto count = static_cast<int32_t>(source_.controller().topics().at(topic).partitions.size()) + 1;
  if (stopped_.contains(topic) || count > kSourcePartitionsMax) return;
  const CreatePartitionsRequest request{.topics = {{topic, count, {}}}};
  if (source_.controller().Ask(request).results.front().error_code == KafkaError::kNone)
    world_.trace.Tell("source: topic ", topic, " grows to ", count, " partitions");
}

void Workload::Produce() {
  const std::string topic = PickTopic();
  if (stopped_.contains(topic)) return;
  if (options_.source.transactional.part > 0 && world_.random.Chance({1, 4}))
    return EndTransaction(topic, world_.random.Chance({1, 4}) ? ControlType::kAbort : ControlType::kCommit);
  const size_t partitions = source_.controller().topics().at(topic).partitions.size();
  const TopicPartition partition{topic, static_cast<int32_t>(world_.random.Below(partitions))};
  BatchOptions batch;
  if (world_.random.Chance(options_.source.transactional)) {
    batch.producer_id = ProducerOf(topic);
    batch.producer_epoch = 0;
    batch.base_sequence = sequences_[partition];
    batch.is_transactional = true;
  }
  RecordBatchWriter writer(batch);
  const auto count = static_cast<int32_t>(world_.random.Between(1, 3));
  for (int32_t i = 0; i < count; ++i) {
    const std::string value = absl::StrCat(world_.random.Next());
    writer.Append({.timestamp = SystemClock().WallTime(), .value = AsBytes(value)});
  }
  const Offset end = source_.LogOf(kSourceBroker, partition).end();
  if (!source_.Append(partition, *std::move(writer).Finish())) return;
  records_ += static_cast<uint64_t>(count);
  if (batch.is_transactional) sequences_[partition] += count;
  if (options_.source.has_group) source_.groups()[kReaders][partition] = {end};
}

void Workload::EndTransaction(const std::string& topic, ControlType how) {
  const BatchOptions marker{
      .producer_id = ProducerOf(topic), .producer_epoch = 0, .is_transactional = true, .is_control = true};
  for (const auto& [partition, next] : sequences_)
    if (partition.topic == topic && !source_.LogOf(kSourceBroker, partition).open_transactions().empty())
      source_.Append(partition, BuildEndTransactionMarker(marker, how, 0, SystemClock().WallTime()));
}

void Workload::StopWriting(const std::string& topic) {
  stopped_.insert(topic);
  EndTransaction(topic, ControlType::kCommit);
}

void Workload::CreateForeignTopic(size_t topics_max) {
  const std::string name = absl::StrCat("foreign", foreign_.size());
  const auto replicas = static_cast<int16_t>(world_.random.Between(1, options_.target.brokers));
  if (foreign_.size() < topics_max && CreateTopic(target_, {name, 2, replicas, {}, {}}))
    foreign_[name] = static_cast<size_t>(replicas);
}

void Workload::GrowIfShort(const std::string& topic) {
  if (target_.controller().Find({topic, 0})->replicas.size() < foreign_.at(topic))
    target_.controller().Ask(CreatePartitionsRequest{.topics = {{.name = topic, .count = 3}}});
}

}  // namespace slipstream::link_sim
