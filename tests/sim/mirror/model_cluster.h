// A small model of a Kafka cluster: one broker, which responds to every request that a mirror sends.
//
// Each partition that may ever exist has a log from the start, at the same index in both clusters. Logs and events
// go by that index. With one topic it is the number of the partition.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "session/endpoint.h"
#include "tests/sim/kafka/cluster_state.h"
#include "tests/sim/kafka/model_log.h"
#include "tests/sim/kafka/network.h"
#include "tests/sim/mirror/options.h"

namespace slipstream::mirror_sim {

using kafka_sim::GroupOffset;
using kafka_sim::GroupOffsets;
using kafka_sim::ModelLog;
using kafka_sim::ModelSettings;
using kafka_sim::SimNetwork;

inline constexpr char kTopic[] = "orders";
inline constexpr BrokerId kOnlyBroker{1};

class ModelCoordinator;

class ModelCluster {
 public:
  // All of it outlives the cluster.
  struct Surroundings {
    asio::io_context& io;
    Random& random;
    SimNetwork& network;
    const MirrorOptions& options;
  };

  // What is reported as it happens.
  struct Events {
    std::function<void(int32_t partition, ByteSpan batch, const ModelLog::Appended& appended)> on_produced;
    std::function<void(const std::string& group, int32_t partition, const GroupOffset& offset)> on_committed;
    // A client learns where the log of a partition ends, also above its high watermark. May be empty.
    std::function<void(int32_t partition)> on_end_asked = nullptr;
  };

  // It has the topic kTopic. If there are tombstones it shows cleanup.policy=compact; else it shows no settings.
  ModelCluster(Surroundings around, std::string name, Age age, Events events);

  const Endpoint& endpoint() const { return endpoint_; }
  SimNetwork::Host& host() { return host_; }
  std::vector<ModelLog>& logs() { return logs_; }
  void BeginEpoch(int32_t log);  // as after an election
  GroupOffsets& offsets(const std::string& group) { return state_.groups[group]; }
  GroupOffset& OffsetOf(const std::string& group, int32_t log) { return offsets(group)[NameOf(log)]; }  // adds it
  void DeleteGroup(const std::string& group) { state_.groups.erase(group); }
  std::set<std::string>& groups_with_members() { return state_.groups_with_members; }
  // Adds a topic with as many partitions as kTopic, and its logs. Returns its first log.
  int32_t AddSecondTopic();

  // Removes kTopic, and divides the logs among this many topics. From now on clients may create and change them.
  void LetTopicsChange(int32_t topics);
  int32_t partitions_max() const { return partitions_max_; }                           // of each topic
  void AddTopic(const std::string& name, int32_t partitions, ModelSettings settings);  // REQUIRES: a log has its name
  void GrowTopic(const std::string& name, int32_t partitions);                         // to this many
  int32_t PartitionsOf(const std::string& topic) const;
  std::map<std::string, kafka_sim::TopicState>& topics() { return state_.topics; }
  ModelSettings& defaults() { return state_.defaults; }
  const std::string& SettingOf(const std::string& topic, const std::string& name) const {
    return state_.SettingOf(topic, name);
  }
  TopicPartition NameOf(int32_t log) const;
  bool Has(int32_t log) const { return LogOf(NameOf(log)).has_value(); }
  std::optional<int32_t> LogOf(const TopicPartition& partition) const;  // nullopt: it does not exist now

  // Lets groups have members. `coordinator` outlives all requests.
  void set_coordinator(ModelCoordinator& coordinator) { coordinator_ = &coordinator; }

 private:
  // Responds for the broker (model_requests.cc).
  class Node;

  std::unique_ptr<RequestHandler> CreateNode(Surroundings around, Age age, Events events);

  SimNetwork::Host& host_;
  const Endpoint endpoint_;
  kafka_sim::ClusterState state_;
  std::vector<ModelLog> logs_;
  std::map<std::string, int32_t> first_logs_;  // of the topics
  int32_t partitions_max_;
  bool topics_change_ = false;
  ModelCoordinator* coordinator_ = nullptr;
  const std::unique_ptr<RequestHandler> node_;
};

}  // namespace slipstream::mirror_sim
