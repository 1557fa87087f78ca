// ControllerService: what clients ask about topics and their replicas.
#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>

#include <algorithm>
#include <utility>

#include "broker/requests/configs_handler.h"
#include "broker/requests/create_topics_handler.h"
#include "broker/requests/delete_topics_handler.h"
#include "broker/requests/error_responses.h"
#include "broker/requests/named_once.h"
#include "broker/topic_name.h"
#include "controller/controller_service.h"
#include "controller/elections/replica_assignment.h"
#include "log/base/topic_partition.h"
#include "session/wire/entry_of.h"

namespace slipstream {
namespace {

constexpr int32_t kPartitionsMax = 10'000;  // of a topic, as with Kafka

// What one request changes is stored together, because each time replaces the whole state file. If that has failed,
// no change may be reported as done.
template <class Answer>
void FailIfNotStored(std::vector<Answer>& answers, const ApiError& stored) {
  if (stored.ok()) return;
  for (Answer& answer : answers)
    if (answer.error_code == KafkaError::kNone) SetError(answer, stored);
}

// kafka-reassign-partitions --verify deletes the throttles that --throttle would have set.
bool ChangesNothing(const IncrementalAlterConfigsResource& resource) {
  return resource.resource_type == ConfigResourceType::kBroker &&
         std::ranges::all_of(resource.configs, [](const IncrementalAlterableConfig& config) {
           return config.config_operation == ConfigOperation::kDelete;
         });
}
bool ChangesNothing(const AlterConfigsResource&) { return false; }

}  // namespace

bool ControllerService::HasTopic(const std::string& name) const {
  return context().topic_ids.contains(name) && !context().being_deleted.contains(name);
}

std::vector<BrokerId> ControllerService::LiveBrokers() const {
  std::vector<BrokerId> brokers;
  for (const auto& [broker, live] : context().brokers) brokers.push_back(broker);
  return brokers;
}

std::vector<std::vector<BrokerId>> ControllerService::Assign(const CreatableTopic& topic, ApiError& error) const {
  const std::vector<BrokerId> alive = LiveBrokers();
  std::vector<std::vector<BrokerId>> assignments;
  std::vector<CreatableReplicaAssignment> in_order = topic.assignments;
  std::ranges::sort(in_order, {}, &CreatableReplicaAssignment::partition_index);
  for (const CreatableReplicaAssignment& assignment : in_order) {
    error = CheckReplicas(assignment.broker_ids, alive);
    if (assignment.partition_index != static_cast<int32_t>(assignments.size()))
      error = {KafkaError::kInvalidReplicaAssignment, "partitions must be numbered from 0"};
    if (!error.ok()) return {};
    assignments.push_back(assignment.broker_ids);
  }
  if (!assignments.empty()) return assignments;
  const int32_t partitions = topic.num_partitions == -1 ? config_.num_partitions : topic.num_partitions;
  const auto brokers = static_cast<int16_t>(alive.size());
  const int16_t factor =
      topic.replication_factor == -1 ? std::min(brokers, config_.replication_factor) : topic.replication_factor;
  if (partitions < 1 || partitions > kPartitionsMax) {
    error = {KafkaError::kInvalidPartitions, absl::StrCat(partitions, " partitions, 1 to ", kPartitionsMax, " work")};
    return {};
  }
  if (factor < 1 || factor > brokers) {
    error = {KafkaError::kInvalidReplicationFactor,
             absl::StrCat("replication factor ", factor, ", there are ", brokers, " brokers")};
    return {};
  }
  return SpreadReplicas(alive, 0, partitions, factor);
}

std::vector<std::vector<BrokerId>> ControllerService::Assign(const CreatePartitionsTopic& topic,
                                                             ApiError& error) const {
  const auto refuse = [&](KafkaError code, std::string why) {
    error = {code, std::move(why)};
    return std::vector<std::vector<BrokerId>>();
  };
  if (!HasTopic(topic.name)) return refuse(KafkaError::kUnknownTopicOrPartition, "there is no such topic");
  const auto there = static_cast<int32_t>(context().PartitionsOf(topic.name).size());
  if (topic.count <= there || topic.count > kPartitionsMax)
    return refuse(KafkaError::kInvalidPartitions, absl::StrCat("the topic has ", there, " partitions and can have ",
                                                               there + 1, " to ", kPartitionsMax));
  const std::vector<BrokerId> alive = LiveBrokers();
  const size_t factor = context().OriginOf({topic.name, 0}).size();
  if (!topic.assignments) {
    if (factor > alive.size())
      return refuse(KafkaError::kInvalidReplicationFactor,
                    absl::StrCat("the topic has ", factor, " replicas, and only ", alive.size(), " brokers are alive"));
    return SpreadReplicas(alive, there, topic.count, static_cast<int16_t>(factor));
  }
  std::vector<std::vector<BrokerId>> assignments;
  for (const CreatePartitionsAssignment& assignment : *topic.assignments) {
    error = CheckReplicas(assignment.broker_ids, alive);
    if (!error.ok()) return {};
    assignments.push_back(assignment.broker_ids);
  }
  if (static_cast<int32_t>(assignments.size()) != topic.count - there)
    return refuse(KafkaError::kInvalidReplicaAssignment,
                  absl::StrCat(topic.count - there, " new partitions, and brokers for ", assignments.size()));
  return assignments;
}

void ControllerService::Handle(const CreatePartitionsRequest& request, CreatePartitionsResponse& response) {
  const ApiError waiting = StoreWhatWaits();
  std::vector<Controller::Requests> to_send;
  for (const auto& [topic, refusal] : EachOnce(request.topics, NameKey)) {
    ApiError error = refusal.ok() ? waiting : refusal;
    std::vector<std::vector<BrokerId>> assignments;
    if (error.ok()) assignments = Assign(topic, error);
    if (error.ok() && !request.validate_only) to_send.push_back(controller_.AddPartitions(topic.name, assignments));
    SetError(response.results.emplace_back(topic.name), error);
  }
  FailIfNotStored(response.results, StoreAndSend(std::move(to_send)));
}

template <class Resource>
ApiError ControllerService::Configure(const Resource& resource, bool validate_only,
                                      std::vector<Controller::Requests>& to_send) {
  if (resource.resource_type != ConfigResourceType::kTopic)
    return {KafkaError::kInvalidRequest,
            "only settings of topics can be changed here; a broker changes a few of its own"};
  const std::string& topic = resource.resource_name;
  if (!HasTopic(topic)) return {KafkaError::kUnknownTopicOrPartition, "there is no such topic"};
  const auto known = context().topic_settings.find(topic);
  const TopicSettings before = known == context().topic_settings.end() ? TopicSettings() : known->second;
  absl::StatusOr<TopicSettings> after = SettingsAfter(resource, before, config_.topic_defaults);
  if (!after.ok()) return {ErrorOfSettings(after.status()), std::string(after.status().message())};
  if (!validate_only && *after != before) to_send.push_back(controller_.ConfigureTopic(topic, *std::move(after)));
  return {};
}

template <class Request>
void ControllerService::ConfigureAll(const Request& request, typename Request::Response& response) {
  const ApiError waiting = StoreWhatWaits();
  std::vector<Controller::Requests> to_send;
  for (const auto& [resource, refusal] : EachOnce(request.resources, ResourceKey)) {
    AlterConfigsResourceResponse& answer = response.responses.emplace_back(ResponseTo(resource));
    if (ChangesNothing(resource)) continue;
    const ApiError& error = refusal.ok() ? waiting : refusal;
    SetError(answer, error.ok() ? Configure(resource, request.validate_only, to_send) : error);
  }
  FailIfNotStored(response.responses, StoreAndSend(std::move(to_send)));
}

void ControllerService::Handle(const AlterConfigsRequest& request, AlterConfigsResponse& response) {
  ConfigureAll(request, response);
}

void ControllerService::Handle(const IncrementalAlterConfigsRequest& request,
                               IncrementalAlterConfigsResponse& response) {
  ConfigureAll(request, response);
}

ApiError ControllerService::Elect(ElectionType type, const TopicPartition& partition) {
  const auto assigned = context().assignments.find(partition);
  const auto leadership = context().leadership.find(partition);
  if (assigned == context().assignments.end() || context().being_deleted.contains(partition.topic) ||
      leadership == context().leadership.end())
    return {KafkaError::kUnknownTopicOrPartition, "there is no such partition"};
  if (type == ElectionType::kUnclean) {
    if (leadership->second.leader >= BrokerId{0}) return {KafkaError::kElectionNotNeeded, "it has a leader"};
    controller_.ElectUnclean(partition);
    if (leadership->second.leader >= BrokerId{0}) return {};
    return {KafkaError::kEligibleLeadersNotAvailable, "none of its replicas is alive"};
  }
  if (type != ElectionType::kPreferred) return {KafkaError::kInvalidRequest, "the election type is unknown"};
  const BrokerId preferred = assigned->second.front();
  if (leadership->second.leader == preferred)
    return {KafkaError::kElectionNotNeeded, "the preferred leader leads already"};
  controller_.ElectPreferred({partition});
  if (leadership->second.leader == preferred) return {};
  return {KafkaError::kPreferredLeaderNotAvailable,
          absl::StrCat("broker ", preferred.value, " is dead or not in sync")};
}

void ControllerService::Handle(const ElectLeadersRequest& request, ElectLeadersResponse& response) {
  std::vector<TopicPartition> partitions;
  if (request.topic_partitions) {
    for (const ElectLeadersTopic& topic : *request.topic_partitions)
      for (const int32_t number : topic.partitions) partitions.push_back({topic.topic, number});
  } else {
    for (const auto& [partition, leadership] : context().leadership) partitions.push_back(partition);
  }
  const ApiError waiting = StoreWhatWaits();
  for (const TopicPartition& partition : partitions) {
    const ApiError error = waiting.ok() ? Elect(request.election_type, partition) : waiting;
    // A client that asks for all partitions only needs those whose leader changed, or should have.
    if (!request.topic_partitions && error.code == KafkaError::kElectionNotNeeded) continue;
    ElectedTopic& topic = EntryOf(partition.topic, response.replica_election_results, &ElectedTopic::topic);
    SetError(topic.partition_result.emplace_back(partition.partition), error);
  }
  const ApiError stored = StoreAndSend(controller_.TakeRequests());
  for (ElectedTopic& topic : response.replica_election_results) FailIfNotStored(topic.partition_result, stored);
}

ApiError ControllerService::CheckNewTopic(const CreatableTopic& topic) const {
  absl::Status name = ValidateTopicName(topic.name);
  if (name.ok()) name = CheckMetricName(topic.name, context().topic_ids);
  if (!name.ok()) return {KafkaError::kInvalidTopicException, std::string(name.message())};
  if (context().being_deleted.contains(topic.name))
    return {KafkaError::kRequestTimedOut,
            absl::StrCat("topic ", topic.name,
                         " is still being deleted: a broker that has a replica of it does not respond")};
  if (context().topic_ids.contains(topic.name))
    return {KafkaError::kTopicAlreadyExists, absl::StrCat("topic ", topic.name, " already exists")};
  return CheckSettingsOf(topic, config_.topic_defaults);
}

void ControllerService::Handle(const CreateTopicsRequest& request, CreateTopicsResponse& response) {
  ApiError of_all = StoreWhatWaits();  // first: a topic may be there, but not in the file
  if (of_all.ok()) of_all = CheckPartitionsOf(request, config_.num_partitions);
  std::vector<Controller::Requests> to_send;
  for (const auto& [topic, refusal] : EachOnce(request.topics, NameKey)) {
    ApiError error = of_all.ok() ? refusal : of_all;
    if (error.ok()) error = CheckNewTopic(topic);
    std::vector<std::vector<BrokerId>> assignments;
    if (error.ok()) assignments = Assign(topic, error);
    CreatableTopicResult& answer = response.topics.emplace_back(topic.name);
    SetError(answer, error);
    if (!error.ok()) continue;
    answer.num_partitions = static_cast<int32_t>(assignments.size());
    answer.replication_factor = static_cast<int16_t>(assignments.front().size());
    answer.configs = ConfigsOfNewTopic(SettingsOf(topic), config_.topic_defaults);
    if (request.validate_only) continue;
    answer.topic_id = Uuid::Random();
    to_send.push_back(controller_.CreateTopic(topic.name, answer.topic_id, assignments, SettingsOf(topic)));
  }
  FailIfNotStored(response.topics, StoreAndSend(std::move(to_send)));
}

void ControllerService::Handle(const DeleteTopicsRequest& request, DeleteTopicsResponse& response) {
  const std::vector<DeleteTopicState> topics = TopicsToDelete(request);
  absl::flat_hash_map<Uuid, std::string> names;
  for (const auto& [name, id] : context().topic_ids) names[id] = name;
  const ApiError waiting = StoreWhatWaits();
  std::vector<Controller::Requests> to_send;
  for (const auto& [asked, refusal] : EachOnce(topics, TopicKey)) {
    DeletableTopicResult& answer = response.responses.emplace_back(asked.name, asked.topic_id);
    const std::string name = asked.name ? *asked.name : names[asked.topic_id];
    if (!config_.delete_topic_enable) {
      SetError(answer, KafkaError::kTopicDeletionDisabled);
    } else if (!refusal.ok() || !waiting.ok()) {
      SetError(answer, refusal.ok() ? waiting : refusal);
    } else if (!HasTopic(name)) {
      SetError(answer, asked.name ? KafkaError::kUnknownTopicOrPartition : KafkaError::kUnknownTopicId);
    } else {
      answer.name = name;
      answer.topic_id = context().topic_ids.at(name);
      to_send.push_back(controller_.DeleteTopic(name));
    }
  }
  FailIfNotStored(response.responses, StoreAndSend(std::move(to_send)));
}

void ControllerService::Handle(const AlterPartitionReassignmentsRequest& request,
                               AlterPartitionReassignmentsResponse& response) {
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  const ApiError waiting = StoreWhatWaits();
  for (const ReassignableTopic& topic : request.topics) {
    ReassignableTopicResponse& answers = response.responses.emplace_back();
    answers.name = topic.name;
    for (const ReassignablePartition& asked : topic.partitions) {
      ReassignablePartitionResponse& answer = answers.partitions.emplace_back();
      answer.partition_index = asked.partition_index;
      const TopicPartition partition{topic.name, asked.partition_index};
      if (!waiting.ok()) {
        SetError(answer, waiting);
        continue;
      }
      const auto assigned = context().assignments.find(partition);
      if (!request.allow_replication_factor_change && asked.replicas && assigned != context().assignments.end() &&
          asked.replicas->size() != context().OriginOf(partition).size()) {
        SetError(answer, KafkaError::kInvalidReplicationFactor, "the number of replicas would change");
        continue;
      }
      SetError(answer, controller_.Reassign(partition, asked.replicas));
    }
  }
  const ApiError stored = StoreAndSend(controller_.TakeRequests());
  for (ReassignableTopicResponse& topic : response.responses) FailIfNotStored(topic.partitions, stored);
}

void ControllerService::Handle(const ListPartitionReassignmentsRequest& request,
                               ListPartitionReassignmentsResponse& response) {
  absl::flat_hash_set<std::pair<absl::string_view, int32_t>> asked;
  if (request.topics)
    for (const ListPartitionReassignmentsTopic& topic : *request.topics)
      for (const int32_t partition : topic.partition_indexes) asked.emplace(topic.name, partition);
  const auto is_asked = [&](const TopicPartition& partition) {
    return !request.topics || asked.contains({partition.topic, partition.partition});
  };
  for (const auto& [partition, change] : context().reassignments) {
    if (!is_asked(partition)) continue;
    EntryOf(partition.topic, response.topics)
        .partitions.push_back({.partition_index = partition.partition,
                               .replicas = context().assignments.at(partition),
                               .adding_replicas = change.Adding(),
                               .removing_replicas = change.Removing()});
  }
}

}  // namespace slipstream
