// A model of Kafka's KRaft controller: registrations, topics, reassignments, the ISR, elections with eligible
// leader replicas, and the metadata log that says all this. `scenes` checks it against the real one. It knows no log
// dirs.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "log/base/topic_partition.h"
#include "session/wire/messages/allocate_producer_ids.h"
#include "session/wire/messages/alter_partition.h"
#include "session/wire/messages/alter_partition_reassignments.h"
#include "session/wire/messages/broker_heartbeat.h"
#include "session/wire/messages/broker_registration.h"
#include "session/wire/messages/create_partitions.h"
#include "session/wire/messages/create_topics.h"
#include "session/wire/messages/elect_leaders.h"
#include "session/wire/messages/incremental_alter_configs.h"
#include "session/wire/messages/list_partition_reassignments.h"
#include "session/wire/messages/unregister_broker.h"
#include "tests/sim/kafka/cluster_state.h"
#include "tools/kraft/metadata_records.h"

namespace slipstream::link_sim {

using kafka_sim::Brokers;
using kafka_sim::ClusterState;
using kafka_sim::Except;
using kafka_sim::Has;
using kafka_sim::kNoLeader;
using kafka_sim::NameBrokers;
using kafka_sim::PartitionState;
using kafka_sim::TopicState;

struct Registration {
  int64_t epoch = -1;
  Uuid incarnation;
  BrokerListener listener;
  std::optional<std::string> rack;
  bool fenced = true, leaving = false;
  std::chrono::steady_clock::time_point session_ends;
};

class ModelController {
 public:
  // Kafka gives out 1,000 at a time. With larger blocks `promote --topic` needs fewer requests.
  static constexpr int32_t kProducerIdsOfBlock = 100'000;

  ModelController(ClusterState& state, std::chrono::milliseconds session_timeout);  // it changes `state.topics`

  // Kafka 4.1 completes a reassignment once all its replicas are in sync. False, as in Kafka's later sources: it waits
  // for the new ones, and for all only if they become fewer. No scene checks that.
  bool awaits_all_replicas = true;
  bool times_out_settings = false;  // as a broker responds that cannot reach the controller
  std::function<void(const TopicPartition&)> on_partition = [](const TopicPartition&) {};  // it is new, or has changed
  std::function<void()> on_record = [] {};                                                 // in the metadata log

  void Handle(const BrokerRegistrationRequest& request, BrokerRegistrationResponse& response);
  void Handle(const BrokerHeartbeatRequest& request, BrokerHeartbeatResponse& response);
  void Handle(const UnregisterBrokerRequest& request, UnregisterBrokerResponse& response);
  void Handle(const AllocateProducerIdsRequest& request, AllocateProducerIdsResponse& response);
  void Handle(const CreateTopicsRequest& request, CreateTopicsResponse& response);
  void Handle(const CreatePartitionsRequest& request, CreatePartitionsResponse& response);
  void Handle(const IncrementalAlterConfigsRequest& request, IncrementalAlterConfigsResponse& response);
  void Handle(const AlterPartitionRequest& request, AlterPartitionResponse& response);
  void Handle(const AlterPartitionReassignmentsRequest& request, AlterPartitionReassignmentsResponse& response);
  void Handle(const ListPartitionReassignmentsRequest& request, ListPartitionReassignmentsResponse& response) const;
  void Handle(const ElectLeadersRequest& request, ElectLeadersResponse& response);
  template <class Request>
  typename Request::Response Ask(const Request& request) {
    typename Request::Response response;
    Handle(request, response);
    return response;
  }
  void FenceSilentBrokers();

  const std::map<BrokerId, Registration>& brokers() const { return brokers_; }
  bool IsActive(BrokerId broker) const;  // neither fenced nor in a controlled shutdown
  const std::map<std::string, TopicState>& topics() const { return state_.topics; }
  const PartitionState* Find(const TopicPartition& partition) const { return state_.Find(partition); }
  size_t MinIsrOf(const std::string& topic) const;
  int64_t next_producer_id() const { return next_producer_id_; }
  const std::vector<std::vector<std::byte>>& log() const { return log_; }  // a batch for each offset

 private:
  enum class Election { kAny, kPreferred, kUnclean };

  template <class Record>
  void Append(const Record& record, int16_t version = 0);
  bool IsCurrent(BrokerId broker, int64_t epoch) const;
  void Fence(BrokerId broker);
  void Unfence(BrokerId broker);
  // `has_lost_records`: it is no eligible leader either. REQUIRES: it is not active.
  void RemoveFromIsrs(BrokerId broker, bool has_lost_records);
  // Completes a reassignment and elects a leader, as far as `next` allows it. Returns false if nothing has changed.
  bool Change(const TopicPartition& name, PartitionState next, Election election = Election::kAny,
              BrokerId has_lost_records = {});
  void Elect(PartitionState& next, Election election) const;
  bool IsValid(const Brokers& replicas) const;
  Brokers Place(size_t count);  // empty: there are too few brokers
  // Returns why one of these partitions cannot be created.
  KafkaError CheckNew(const std::vector<Brokers>& partitions, size_t replicas) const;
  void AddPartitions(const std::string& topic, const std::vector<Brokers>& partitions);
  void Set(const std::string& topic, const std::string& name, const std::optional<std::string>& value);
  KafkaError AlterIsr(BrokerId leader, const TopicPartition& name, const AlterPartitionChange& change);
  KafkaError Reassign(const TopicPartition& name, const std::optional<Brokers>& replicas);

  ClusterState& state_;
  const std::chrono::milliseconds session_timeout_;
  std::map<BrokerId, Registration> brokers_;
  std::vector<std::vector<std::byte>> log_;
  int64_t next_producer_id_ = 0;
  size_t placed_ = 0;  // partitions: the next one begins with another broker
};

}  // namespace slipstream::link_sim
