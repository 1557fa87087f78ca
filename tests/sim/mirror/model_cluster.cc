#include "tests/sim/mirror/model_cluster.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "log/base/check.h"

namespace slipstream::mirror_sim {

ModelCluster::ModelCluster(Surroundings around, std::string name, Age age, Events events)
    : host_(around.network.AddHost()),
      endpoint_{name, kafka_sim::kPort},
      state_{.cluster_id = std::move(name)},
      logs_(static_cast<size_t>(around.options.partitions)),
      partitions_max_(around.options.partitions),
      node_(CreateNode(around, age, std::move(events))) {
  if (around.options.has_tombstones()) state_.defaults = {{"cleanup.policy", "compact"}, {"delete.retention.ms", "0"}};
  AddTopic(kTopic, partitions_max_, {});
  host_.Listen(endpoint_.host, *node_);
}

void ModelCluster::BeginEpoch(int32_t log) {
  ModelLog& elected = logs_.at(static_cast<size_t>(log));
  elected.BeginEpoch();
  if (const TopicPartition name = NameOf(log); Has(log))
    state_.topics.at(name.topic).partitions[static_cast<size_t>(name.partition)].leader_epoch = elected.leader_epoch();
}

void ModelCluster::LetTopicsChange(int32_t topics) {
  state_.topics.clear();
  partitions_max_ /= topics;
  topics_change_ = true;
}

void ModelCluster::AddTopic(const std::string& name, int32_t partitions, ModelSettings settings) {
  int32_t first_log = 0;
  while (std::cmp_less(first_log, logs_.size()) && NameOf(first_log).topic != name) first_log += partitions_max_;
  first_logs_[name] = first_log;
  const Uuid id{0x1234 + static_cast<uint64_t>(first_log), static_cast<uint8_t>(state_.cluster_id.front())};
  state_.topics[name] = {id, {}, std::move(settings)};
  GrowTopic(name, partitions);
}

void ModelCluster::GrowTopic(const std::string& name, int32_t partitions) {
  const int32_t first_log = first_logs_.at(name);
  SLIP_CHECK(partitions <= partitions_max_ && std::cmp_less_equal(first_log + partitions, logs_.size()));
  for (int32_t log = first_log + PartitionsOf(name); log < first_log + partitions; ++log) {
    kafka_sim::PartitionState& added = state_.topics.at(name).partitions.emplace_back();
    added.replicas = added.isr = {kOnlyBroker};
    added.leader = kOnlyBroker;
    added.leader_epoch = logs_[static_cast<size_t>(log)].leader_epoch();
  }
}

int32_t ModelCluster::AddSecondTopic() {
  logs_.resize(2 * logs_.size());
  AddTopic(NameOf(partitions_max_).topic, partitions_max_, {});
  return partitions_max_;
}

int32_t ModelCluster::PartitionsOf(const std::string& topic) const {
  return static_cast<int32_t>(state_.topics.at(topic).partitions.size());
}

TopicPartition ModelCluster::NameOf(int32_t log) const {
  const int32_t topic = log / partitions_max_;
  return {topic == 0 ? std::string(kTopic) : absl::StrCat(kTopic, topic + 1), log % partitions_max_};
}

std::optional<int32_t> ModelCluster::LogOf(const TopicPartition& partition) const {
  if (state_.Find(partition) == nullptr) return std::nullopt;
  return first_logs_.at(partition.topic) + partition.partition;
}

}  // namespace slipstream::mirror_sim
