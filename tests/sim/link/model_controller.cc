#include "tests/sim/link/model_controller.h"

#include <absl/strings/numbers.h>

#include <algorithm>
#include <utility>

#include "log/record/record_batch_writer.h"
#include "session/wire/encoder.h"

namespace slipstream::link_sim {
namespace {

constexpr int16_t kMetadataVersionOfModel = 27;  // Kafka 4.1

bool HasAll(const Brokers& brokers, const Brokers& wanted) { return Except(wanted, brokers).empty(); }

Brokers Sorted(Brokers brokers) {
  std::ranges::sort(brokers);
  return brokers;
}

void CompleteReassignment(PartitionState& partition, bool awaits_all_replicas) {
  const Brokers isr = Except(partition.isr, partition.removing);
  const Brokers replicas = Except(partition.replicas, partition.removing);
  if (!partition.is_reassigned() || isr.empty()) return;
  if (!awaits_all_replicas && !HasAll(isr, partition.adding)) return;
  if ((awaits_all_replicas || partition.adding.size() < partition.removing.size()) && !HasAll(isr, replicas)) return;
  partition.isr = isr;
  partition.replicas = replicas;
  partition.adding = partition.removing = {};
}

}  // namespace

template <class Record>
void ModelController::Append(const Record& record, int16_t version) {
  EncodedFrame value;
  value.bytes = {std::byte{1}, std::byte{Record::kType}, static_cast<std::byte>(version)};
  wire_internal::Encoder(value, version, /*flexible=*/true).Struct(record);
  RecordBatchWriter batch({.base_offset = Offset{std::ssize(log_)}});
  batch.Append({.timestamp = Timestamp{0}, .value = value.bytes});
  log_.push_back(*std::move(batch).Finish());
  on_record();
}

ModelController::ModelController(ClusterState& state, std::chrono::milliseconds session_timeout)
    : state_(state), session_timeout_(session_timeout) {
  Append(FeatureLevelRecord{.name = "metadata.version", .level = kMetadataVersionOfModel});
}

bool ModelController::IsActive(BrokerId broker) const {
  const auto found = brokers_.find(broker);
  return found != brokers_.end() && !found->second.fenced && !found->second.leaving;
}

bool ModelController::IsCurrent(BrokerId broker, int64_t epoch) const {
  return brokers_.contains(broker) && brokers_.at(broker).epoch == epoch;
}

size_t ModelController::MinIsrOf(const std::string& topic) const {
  const TopicState& state = state_.topics.at(topic);
  size_t wanted = 1;
  if (const auto own = state.settings.find("min.insync.replicas"); own != state.settings.end())
    SLIP_CHECK(absl::SimpleAtoi(own->second, &wanted));
  return std::min(wanted, state.partitions.front().replicas.size());
}

void ModelController::Elect(PartitionState& next, Election election) const {
  const auto may_lead = [&](BrokerId broker) {
    return Has(next.isr.empty() ? next.eligible : next.isr, broker) && IsActive(broker);
  };
  Brokers candidates = next.replicas;
  candidates.insert(candidates.begin() + (election == Election::kPreferred ? 1 : 0), next.leader);
  if (const auto clean = std::ranges::find_if(candidates, may_lead); clean != candidates.end()) {
    next.leader = *clean;
    if (next.isr.empty()) next.isr = {next.leader};
    std::erase(next.eligible, next.leader);
    return;
  }
  candidates = election == Election::kUnclean ? next.replicas : Brokers();
  if (next.isr.empty() && next.eligible.empty()) candidates.insert(candidates.begin(), next.last_leader);
  const auto unclean = std::ranges::find_if(candidates, [this](BrokerId broker) { return IsActive(broker); });
  next.leader = unclean == candidates.end() ? kNoLeader : *unclean;
  if (next.leader == kNoLeader) return;
  next.isr = {next.leader};
  next.eligible = {};
}

bool ModelController::Change(const TopicPartition& name, PartitionState next, Election election,
                             BrokerId has_lost_records) {
  TopicState& topic = state_.topics.at(name.topic);
  PartitionState& now = topic.partitions.at(static_cast<size_t>(name.partition));
  CompleteReassignment(next, awaits_all_replicas);
  for (const BrokerId member : Except(now.isr, next.eligible)) next.eligible.push_back(member);
  next.eligible = Except(Except(next.eligible, next.isr), {has_lost_records});
  if (next.isr.size() >= MinIsrOf(name.topic)) next.eligible = {};
  Elect(next, election);
  if (next.leader != now.leader) next.last_leader = next.leader == kNoLeader ? now.leader : kNoLeader;
  if (next == now) return false;
  PartitionChangeRecord record;
  record.partition = name.partition;
  record.topic_id = topic.id;
  if (next.leader != now.leader || !HasAll(next.replicas, now.replicas)) {
    record.leader = next.leader;
    ++next.leader_epoch.value;
  }
  if (next.isr != now.isr) record.isr = next.isr;
  if (next.replicas != now.replicas) record.replicas = next.replicas;
  if (next.adding != now.adding) record.adding_replicas = next.adding;
  if (next.removing != now.removing) record.removing_replicas = next.removing;
  ++next.partition_epoch;
  now = std::move(next);
  Append(record);
  on_partition(name);
  return true;
}

void ModelController::RemoveFromIsrs(BrokerId broker, bool has_lost_records) {
  for (const auto& [name, topic] : state_.topics) {
    for (int32_t number = 0; number < std::ssize(topic.partitions); ++number) {
      PartitionState next = *Find({name, number});
      if (std::erase(next.isr, broker) > 0 || (has_lost_records && Has(next.eligible, broker)))
        Change({name, number}, std::move(next), Election::kAny, has_lost_records ? broker : BrokerId());
    }
  }
}

void ModelController::Fence(BrokerId broker) {
  Registration& registration = brokers_.at(broker);
  registration.fenced = true;
  RemoveFromIsrs(broker, /*has_lost_records=*/false);
  Append(BrokerRegistrationChangeRecord{.broker_id = broker, .broker_epoch = registration.epoch, .fenced = 1});
}

void ModelController::Unfence(BrokerId broker) {
  Registration& registration = brokers_.at(broker);
  registration.fenced = false;
  Append(BrokerRegistrationChangeRecord{.broker_id = broker, .broker_epoch = registration.epoch, .fenced = -1});
  for (const auto& [name, topic] : state_.topics)
    for (int32_t number = 0; number < std::ssize(topic.partitions); ++number)
      if (const PartitionState& now = *Find({name, number}); now.leader == kNoLeader) Change({name, number}, now);
}

void ModelController::FenceSilentBrokers() {
  for (const auto& [id, broker] : brokers_)
    if (!broker.fenced && std::chrono::steady_clock::now() >= broker.session_ends) Fence(id);
}

void ModelController::Handle(const BrokerRegistrationRequest& request, BrokerRegistrationResponse& response) {
  const auto now = std::chrono::steady_clock::now();
  Registration& broker = brokers_[request.broker_id];
  if (broker.incarnation != request.incarnation_id) {
    if (now < broker.session_ends) {
      response.error_code = KafkaError::kDuplicateBrokerRegistration;
      return;
    }
    broker.fenced = true;
    const bool has_stopped_cleanly = broker.epoch >= 0 && broker.epoch == request.previous_broker_epoch;
    RemoveFromIsrs(request.broker_id, /*has_lost_records=*/!has_stopped_cleanly);
    broker = {.epoch = std::ssize(log_),
              .incarnation = request.incarnation_id,
              .listener = request.listeners.at(0),
              .rack = request.rack,
              .session_ends = {}};
    RegisterBrokerRecord record;
    record.broker_id = request.broker_id;
    record.incarnation_id = request.incarnation_id;
    record.broker_epoch = broker.epoch;
    record.endpoints = request.listeners;
    record.features = request.features;
    record.rack = request.rack;
    Append(record);
  }
  response.broker_epoch = broker.epoch;
}

void ModelController::Handle(const BrokerHeartbeatRequest& request, BrokerHeartbeatResponse& response) {
  const BrokerId id = request.broker_id;
  if (!IsCurrent(id, request.broker_epoch)) {
    response.error_code = KafkaError::kStaleBrokerEpoch;
    return;
  }
  Registration& broker = brokers_.at(id);
  broker.session_ends = std::chrono::steady_clock::now() + session_timeout_;
  response.is_caught_up = request.current_metadata_offset >= broker.epoch;
  const bool hands_over = request.want_shut_down && std::ranges::any_of(state_.topics, [id](const auto& topic) {
                            return std::ranges::count(topic.second.partitions, id, &PartitionState::leader) > 0;
                          });
  if (hands_over && !request.want_fence) {
    broker.leaving = true;
    Append(BrokerRegistrationChangeRecord{.broker_id = id, .broker_epoch = broker.epoch, .in_controlled_shutdown = 1},
           /*version=*/1);
    RemoveFromIsrs(id, /*has_lost_records=*/false);
  } else if (request.want_shut_down || request.want_fence || broker.leaving) {
    if (!broker.fenced) Fence(id);
    response.should_shut_down = request.want_shut_down || broker.leaving;
    if (response.should_shut_down) broker.session_ends = {};
  } else if (broker.fenced && response.is_caught_up) {
    Unfence(id);
  }
  response.is_fenced = broker.fenced;
}

void ModelController::Handle(const UnregisterBrokerRequest& request, UnregisterBrokerResponse& response) {
  const auto broker = brokers_.extract(request.broker_id);
  if (broker.empty()) {
    response.error_code = KafkaError::kBrokerIdNotRegistered;
    return;
  }
  RemoveFromIsrs(request.broker_id, /*has_lost_records=*/true);
  Append(UnregisterBrokerRecord{.broker_id = request.broker_id, .broker_epoch = broker.mapped().epoch});
}

void ModelController::Handle(const AllocateProducerIdsRequest& request, AllocateProducerIdsResponse& response) {
  if (!IsCurrent(request.broker_id, request.broker_epoch)) {
    response.error_code = KafkaError::kStaleBrokerEpoch;
    return;
  }
  response.producer_id_start = std::exchange(next_producer_id_, next_producer_id_ + kProducerIdsOfBlock);
  response.producer_id_len = kProducerIdsOfBlock;
}

bool ModelController::IsValid(const Brokers& replicas) const {
  return !replicas.empty() && std::ranges::all_of(replicas, [&](BrokerId broker) {
    return brokers_.contains(broker) && std::ranges::count(replicas, broker) == 1;
  });
}

// Kafka may choose other brokers, but by the same rules: over the racks, active brokers first, and fenced ones if it
// has to.
Brokers ModelController::Place(size_t count) {
  Brokers left, replicas;
  for (const auto& [id, broker] : brokers_) left.push_back(id);
  if (count > left.size()) return {};
  std::rotate(left.begin(), left.begin() + static_cast<ptrdiff_t>(placed_++ % left.size()), left.end());
  std::map<std::optional<std::string>, int> in_rack;
  while (replicas.size() < count) {
    const auto cost = [&](BrokerId broker) { return std::pair(in_rack[brokers_.at(broker).rack], !IsActive(broker)); };
    replicas.push_back(*std::ranges::min_element(left, {}, cost));
    ++in_rack[brokers_.at(replicas.back()).rack];
    std::erase(left, replicas.back());
  }
  return replicas;
}

KafkaError ModelController::CheckNew(const std::vector<Brokers>& partitions, size_t replicas) const {
  for (const Brokers& brokers : partitions) {
    if (!IsValid(brokers) || brokers.size() != replicas) return KafkaError::kInvalidReplicaAssignment;
    if (std::ranges::none_of(brokers, [this](BrokerId broker) { return IsActive(broker); }))
      return KafkaError::kInvalidReplicaAssignment;
  }
  return KafkaError::kNone;
}

void ModelController::AddPartitions(const std::string& topic, const std::vector<Brokers>& partitions) {
  TopicState& state = state_.topics.at(topic);
  for (const Brokers& replicas : partitions) {
    PartitionRecord record;
    record.partition = static_cast<int32_t>(state.partitions.size());
    record.topic_id = state.id;
    PartitionState& added = state.partitions.emplace_back();
    record.replicas = added.replicas = added.isr = replicas;
    std::erase_if(added.isr, [this](BrokerId broker) { return !IsActive(broker); });
    record.isr = added.isr;
    record.leader = added.leader = added.isr.front();
    record.leader_epoch = added.leader_epoch;
    Append(record);
    on_partition({topic, record.partition});
  }
}

void ModelController::Set(const std::string& topic, const std::string& name, const std::optional<std::string>& value) {
  std::map<std::string, std::string>& settings = state_.topics.at(topic).settings;
  if (value)
    settings[name] = *value;
  else
    settings.erase(name);
  Append(ConfigRecord{.resource = topic, .name = name, .value = value});
}

void ModelController::Handle(const CreateTopicsRequest& request, CreateTopicsResponse& response) {
  for (const CreatableTopic& topic : request.topics) {
    CreatableTopicResult& result = response.topics.emplace_back();
    result.name = topic.name;
    std::vector<Brokers> partitions;
    for (const CreatableReplicaAssignment& assignment : topic.assignments) partitions.push_back(assignment.broker_ids);
    for (int32_t i = 0; topic.assignments.empty() && i < std::max(topic.num_partitions, 1); ++i)
      partitions.push_back(Place(static_cast<size_t>(std::max<int16_t>(topic.replication_factor, 1))));
    result.error_code = CheckNew(partitions, partitions.front().size());
    if (result.error_code != KafkaError::kNone && topic.assignments.empty())
      result.error_code = KafkaError::kInvalidReplicationFactor;
    if (state_.topics.contains(topic.name)) result.error_code = KafkaError::kTopicAlreadyExists;
    if (result.error_code != KafkaError::kNone || request.validate_only) continue;
    result.topic_id = state_.topics[topic.name].id = Uuid::Random();
    Append(TopicRecord{.name = topic.name, .topic_id = result.topic_id});
    for (const CreatableTopicConfig& setting : topic.configs) Set(topic.name, setting.name, setting.value);
    AddPartitions(topic.name, partitions);
  }
}

void ModelController::Handle(const CreatePartitionsRequest& request, CreatePartitionsResponse& response) {
  const auto grow = [&](const CreatePartitionsTopic& topic) {
    if (!state_.topics.contains(topic.name)) return KafkaError::kUnknownTopicOrPartition;
    const std::vector<PartitionState>& present = state_.topics.at(topic.name).partitions;
    const ptrdiff_t more = topic.count - std::ssize(present);
    if (more <= 0) return KafkaError::kInvalidPartitions;
    if (topic.assignments && std::ssize(*topic.assignments) != more) return KafkaError::kInvalidReplicaAssignment;
    const size_t replicas = present.front().replicas.size();  // also those that a reassignment adds or removes
    std::vector<Brokers> partitions;
    for (size_t i = 0; std::ssize(partitions) < more; ++i)
      partitions.push_back(topic.assignments ? (*topic.assignments)[i].broker_ids : Place(replicas));
    const KafkaError error = CheckNew(partitions, replicas);
    if (error == KafkaError::kNone && !request.validate_only) AddPartitions(topic.name, partitions);
    return error;
  };
  for (const CreatePartitionsTopic& topic : request.topics) response.results.push_back({topic.name, grow(topic), {}});
}

void ModelController::Handle(const IncrementalAlterConfigsRequest& request, IncrementalAlterConfigsResponse& response) {
  for (const IncrementalAlterConfigsResource& resource : request.resources) {
    KafkaError error = times_out_settings ? KafkaError::kRequestTimedOut : KafkaError::kNone;
    if (!state_.topics.contains(resource.resource_name)) error = KafkaError::kUnknownTopicOrPartition;
    response.responses.push_back({error, std::nullopt, resource.resource_type, resource.resource_name});
    if (error != KafkaError::kNone || request.validate_only) continue;
    for (const IncrementalAlterableConfig& setting : resource.configs)
      Set(resource.resource_name, setting.name,
          setting.config_operation == ConfigOperation::kSet ? setting.value : std::nullopt);
  }
}

KafkaError ModelController::AlterIsr(BrokerId leader, const TopicPartition& name, const AlterPartitionChange& change) {
  if (Find(name) == nullptr) return KafkaError::kUnknownTopicId;
  PartitionState next = *Find(name);
  if (change.leader_epoch > next.leader_epoch || change.partition_epoch > next.partition_epoch)
    return KafkaError::kNotController;
  if (change.leader_epoch < next.leader_epoch) return KafkaError::kFencedLeaderEpoch;
  if (leader != next.leader) return KafkaError::kInvalidRequest;
  if (change.partition_epoch < next.partition_epoch) return KafkaError::kInvalidUpdateVersion;
  next.isr.clear();
  for (const AlterPartitionIsrMember& member : change.new_isr_with_epochs) next.isr.push_back(member.broker_id);
  if (!HasAll(next.replicas, next.isr) || !Has(next.isr, leader)) return KafkaError::kInvalidRequest;
  for (const auto& [member, epoch] : change.new_isr_with_epochs)
    if (!IsActive(member) || (epoch >= 0 && !IsCurrent(member, epoch))) return KafkaError::kIneligibleReplica;
  Change(name, std::move(next));
  return Find(name)->leader == leader ? KafkaError::kNone : KafkaError::kNewLeaderElected;
}

void ModelController::Handle(const AlterPartitionRequest& request, AlterPartitionResponse& response) {
  if (!IsCurrent(request.broker_id, request.broker_epoch)) {
    response.error_code = KafkaError::kStaleBrokerEpoch;
    return;
  }
  for (const AlterPartitionTopic& topic : request.topics) {
    response.topics.push_back({topic.topic_id, {}});
    for (const AlterPartitionChange& change : topic.partitions) {
      const TopicPartition name{state_.NameOf("", topic.topic_id), change.partition_index};
      AlteredPartition& result = response.topics.back().partitions.emplace_back();
      result.partition_index = change.partition_index;
      result.error_code = AlterIsr(request.broker_id, name, change);
      result.leader_id = BrokerId{0};  // as Kafka sends them with an error
      result.leader_epoch = LeaderEpoch{0};
      if (result.error_code != KafkaError::kNone) continue;
      const PartitionState& now = *Find(name);
      result.leader_id = now.leader;
      result.leader_epoch = now.leader_epoch;
      result.isr = now.isr;
      result.partition_epoch = now.partition_epoch;
    }
  }
}

KafkaError ModelController::Reassign(const TopicPartition& name, const std::optional<Brokers>& replicas) {
  if (Find(name) == nullptr) return KafkaError::kUnknownTopicOrPartition;
  PartitionState next = *Find(name);
  if (replicas) {
    if (!IsValid(*replicas)) return KafkaError::kInvalidReplicaAssignment;
    const Brokers adding = Sorted(Except(*replicas, next.replicas));
    const Brokers removing = Sorted(Except(next.replicas, *replicas));
    // Where the new reassignment has none, those of the one that it replaces stay.
    if (!adding.empty()) next.adding = adding;
    if (!removing.empty()) next.removing = removing;
    next.replicas = *replicas;
    next.replicas.insert(next.replicas.end(), removing.begin(), removing.end());
  } else {
    if (!next.is_reassigned()) return KafkaError::kNoReassignmentInProgress;
    next.replicas = Except(next.replicas, next.adding);
    next.isr = Except(next.isr, next.adding);
    if (next.isr.empty()) return KafkaError::kInvalidReplicaAssignment;
    next.adding = next.removing = {};
  }
  Change(name, std::move(next));
  return KafkaError::kNone;
}

void ModelController::Handle(const AlterPartitionReassignmentsRequest& request,
                             AlterPartitionReassignmentsResponse& response) {
  for (const ReassignableTopic& topic : request.topics) {
    response.responses.push_back({topic.name, {}});
    for (const auto& [number, replicas] : topic.partitions)
      response.responses.back().partitions.push_back({number, Reassign({topic.name, number}, replicas), {}});
  }
}

void ModelController::Handle(const ListPartitionReassignmentsRequest&,
                             ListPartitionReassignmentsResponse& response) const {
  for (const auto& [name, topic] : state_.topics) {
    OngoingTopicReassignment ongoing{name, {}};
    for (int32_t number = 0; number < std::ssize(topic.partitions); ++number)
      if (const PartitionState& now = *Find({name, number}); now.is_reassigned())
        ongoing.partitions.push_back({number, now.replicas, now.adding, now.removing});
    if (!ongoing.partitions.empty()) response.topics.push_back(std::move(ongoing));
  }
}

void ModelController::Handle(const ElectLeadersRequest& request, ElectLeadersResponse& response) {
  const bool is_preferred = request.election_type == ElectionType::kPreferred;
  const auto elect = [&](const TopicPartition& name) {
    const PartitionState* const now = Find(name);
    if (now == nullptr) return KafkaError::kUnknownTopicOrPartition;
    if (is_preferred ? now->leader == now->replicas.front() : now->leader != kNoLeader)
      return KafkaError::kElectionNotNeeded;
    if (Change(name, *now, is_preferred ? Election::kPreferred : Election::kUnclean)) return KafkaError::kNone;
    return is_preferred ? KafkaError::kPreferredLeaderNotAvailable : KafkaError::kEligibleLeadersNotAvailable;
  };
  for (const ElectLeadersTopic& topic : request.topic_partitions.value()) {
    response.replica_election_results.push_back({topic.topic, {}});
    for (const int32_t number : topic.partitions)
      response.replica_election_results.back().partition_result.push_back({number, elect({topic.topic, number}), {}});
  }
}

}  // namespace slipstream::link_sim
