#include "tests/sim/kafka/cluster_state.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

namespace slipstream::kafka_sim {

bool Has(const Brokers& brokers, BrokerId broker) { return std::ranges::find(brokers, broker) != brokers.end(); }

Brokers Except(Brokers brokers, const Brokers& others) {
  std::erase_if(brokers, [&others](BrokerId broker) { return Has(others, broker); });
  return brokers;
}

std::string NameBrokers(const Brokers& brokers) {
  const auto print = [](std::string* text, BrokerId broker) { absl::StrAppend(text, broker.value); };
  return brokers.empty() ? "none" : absl::StrJoin(brokers, ",", print);
}

std::string PartitionState::ToString() const {
  return absl::StrCat("replicas ", NameBrokers(replicas), adding.empty() ? "" : " adding " + NameBrokers(adding),
                      removing.empty() ? "" : " removing " + NameBrokers(removing), " isr ", NameBrokers(isr),
                      " leader ", leader.value, " epoch ", leader_epoch.value);
}

const PartitionState* ClusterState::Find(const TopicPartition& partition) const {
  const auto topic = topics.find(partition.topic);
  const auto index = static_cast<size_t>(partition.partition);
  return topic == topics.end() || index >= topic->second.partitions.size() ? nullptr : &topic->second.partitions[index];
}

std::string ClusterState::NameOf(const std::string& name, const Uuid& id) const {
  if (!name.empty()) return name;
  const auto topic = std::ranges::find(topics, id, [](const auto& each) { return each.second.id; });
  return topic == topics.end() ? "" : topic->first;
}

const std::string& ClusterState::SettingOf(const std::string& topic, const std::string& name) const {
  const ModelSettings& own = topics.at(topic).settings;
  return (own.contains(name) ? own : defaults).at(name);
}

}  // namespace slipstream::kafka_sim
