// What all brokers of a model of a Kafka cluster know: its topics, their settings, and the offsets of groups.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/base/uuid.h"
#include "session/endpoint.h"

namespace slipstream::kafka_sim {

inline constexpr char kOffsetsTopic[] = "__consumer_offsets";

using Brokers = std::vector<BrokerId>;
inline constexpr BrokerId kNoLeader{-1};

bool Has(const Brokers& brokers, BrokerId broker);
Brokers Except(Brokers brokers, const Brokers& others);
std::string NameBrokers(const Brokers& brokers);  // "1,2,3", or "none"

struct PartitionState {
  Brokers replicas, isr, adding, removing;
  Brokers eligible;  // they left an ISR that was too small, so they have all committed records
  BrokerId leader;
  BrokerId last_leader;  // while there is none
  LeaderEpoch leader_epoch{0};
  int32_t partition_epoch = 0;

  bool is_reassigned() const { return !adding.empty() || !removing.empty(); }
  std::string ToString() const;
  bool operator==(const PartitionState&) const = default;
};

using ModelSettings = std::map<std::string, std::string>;

struct TopicState {
  Uuid id;
  std::vector<PartitionState> partitions;
  ModelSettings settings;  // its own
};

struct GroupOffset {
  Offset offset;
  std::string metadata = {};
  LeaderEpoch leader_epoch = {};
};
using GroupOffsets = std::map<TopicPartition, GroupOffset>;

struct ClusterState {
  const PartitionState* Find(const TopicPartition& partition) const;  // nullptr: there is none
  // Returns the name of a topic that a request gives by its name or by its id; "": no topic has that id.
  std::string NameOf(const std::string& name, const Uuid& id) const;
  const std::string& SettingOf(const std::string& topic, const std::string& name) const;

  std::string cluster_id;
  ModelSettings defaults = {};  // all settings of topics that the cluster knows
  std::map<std::string, TopicState> topics = {};
  std::map<std::string, GroupOffsets> groups = {};
  std::set<std::string> groups_with_members = {};  // they refuse the commits of others
};

}  // namespace slipstream::kafka_sim
