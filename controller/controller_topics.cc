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
#include "broker/requests/named_once.h"
#include "broker/topic_name.h"
#include "controller/controller_service.h"
#include "controller/replica_assignment.h"
#include "log/topic_partition.h"
#include "session/wire/error_message.h"

namespace slipstream {
namespace {

constexpr int32_t kPartitionsMax = 10'000;  // of a topic, as with Kafka

const ApiError kNamedTwice{KafkaError::kInvalidRequest, "named twice in the request"};

constexpr auto NameOfTopic = [](const auto& topic) { return absl::string_view(topic.name); };

// Writes the error into a response, or into the part of it that is about one partition.
template <class Answer>
void Fill(Answer& answer, const ApiError& error) {
  answer.error_code = error.code;
  if (!error.message.empty()) answer.error_message = ErrorMessage(error.message);
}

// What one request changes is stored together, because each time replaces the whole state file. If that has failed,
// no change may be reported as done.
template <class Answer>
void FailIfNotStored(std::vector<Answer>& answers, const ApiError& stored) {
  if (stored.ok()) return;
  for (Answer& answer : answers)
    if (answer.error_code == KafkaError::kNone) Fill(answer, stored);
}

// kafka-reassign-partitions --verify deletes the throttles that --throttle would have set.
bool ChangesNothing(const IncrementalAlterConfigsResource& resource) {
  return resource.resource_type == ConfigResourceType::kBroker &&
         std::ranges::all_of(resource.configs, [](const IncrementalAlterableConfig& config) {
           return config.config_operation == ConfigOperation::kDelete;
         });
}
bool ChangesNothing(const AlterConfigsResource&) { return false; }

TopicSettings SettingsOf(const CreatableTopic& topic) {
  TopicSettings settings;
  for (const CreatableTopicConfig& config : topic.configs) settings[config.name] = config.value.value_or("");
  return settings;
}

}  // namespace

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
  if (!context().topic_ids.contains(topic.name) || context().being_deleted.contains(topic.name))
    return refuse(KafkaError::kUnknownTopicOrPartition, "there is no such topic");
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
  const std::vector<size_t> times_named = CountNamed(request.topics, NameOfTopic);
  for (size_t i = 0; i < request.topics.size(); ++i) {
    const CreatePartitionsTopic& topic = request.topics[i];
    if (times_named[i] == 0) continue;  // the response has it already
    ApiError error = times_named[i] > 1 ? kNamedTwice : waiting;
    std::vector<std::vector<BrokerId>> assignments;
    if (error.ok()) assignments = Assign(topic, error);
    if (error.ok() && !request.validate_only) to_send.push_back(controller_.AddPartitions(topic.name, assignments));
    CreatePartitionsTopicResult& answer = response.results.emplace_back();
    answer.name = topic.name;
    Fill(answer, error);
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
  if (!context().topic_ids.contains(topic) || context().being_deleted.contains(topic))
    return {KafkaError::kUnknownTopicOrPartition, "there is no such topic"};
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
  const std::vector<size_t> times_named = CountNamed(request.resources, ResourceKey);
  for (size_t i = 0; i < request.resources.size(); ++i) {
    const auto& resource = request.resources[i];
    if (times_named[i] == 0) continue;  // the response has it already
    AlterConfigsResourceResponse& answer = response.responses.emplace_back();
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
    if (ChangesNothing(resource)) continue;
    Fill(answer, times_named[i] > 1 ? kNamedTwice
                 : waiting.ok()     ? Configure(resource, request.validate_only, to_send)
                                    : waiting);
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

ApiError ControllerService::ElectPreferred(const TopicPartition& partition,
                                           std::vector<Controller::Requests>& to_send) {
  const auto assigned = context().assignments.find(partition);
  const auto leadership = context().leadership.find(partition);
  if (assigned == context().assignments.end() || context().being_deleted.contains(partition.topic) ||
      leadership == context().leadership.end())
    return {KafkaError::kUnknownTopicOrPartition, "there is no such partition"};
  const BrokerId preferred = assigned->second.front();
  if (leadership->second.leader == preferred)
    return {KafkaError::kElectionNotNeeded, "the preferred leader leads already"};
  to_send.push_back(controller_.ElectPreferred({partition}));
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
  std::vector<Controller::Requests> to_send;
  for (const TopicPartition& partition : partitions) {
    ApiError error = waiting;
    if (request.election_type != ElectionType::kPreferred)
      error = {KafkaError::kInvalidRequest, "only replicas that are in sync can lead here"};
    else if (error.ok())
      error = ElectPreferred(partition, to_send);
    // A client that asks for all partitions only needs those whose leader changed, or should have.
    if (!request.topic_partitions && error.code == KafkaError::kElectionNotNeeded) continue;
    std::vector<ElectedTopic>& topics = response.replica_election_results;
    if (topics.empty() || topics.back().topic != partition.topic)
      topics.push_back({.topic = partition.topic, .partition_result = {}});
    ElectedPartition& answer = topics.back().partition_result.emplace_back();
    answer.partition_id = partition.partition;
    Fill(answer, error);
  }
  const ApiError stored = StoreAndSend(std::move(to_send));
  for (ElectedTopic& topic : response.replica_election_results) FailIfNotStored(topic.partition_result, stored);
}

void ControllerService::Handle(const CreateTopicsRequest& request, CreateTopicsResponse& response) {
  const std::vector<size_t> times_named = CountNamed(request.topics, NameOfTopic);
  const int64_t partitions = PartitionsOf(request, config_.num_partitions);
  const ApiError waiting = StoreWhatWaits();
  std::vector<Controller::Requests> to_send;
  for (size_t i = 0; i < request.topics.size(); ++i) {
    const CreatableTopic& topic = request.topics[i];
    if (times_named[i] == 0) continue;  // the response has it already
    CreatableTopicResult& answer = response.topics.emplace_back();
    answer.name = topic.name;
    ApiError error = waiting;
    std::vector<std::vector<BrokerId>> assignments;
    absl::Status name = ValidateTopicName(topic.name);
    if (name.ok()) name = CheckMetricName(topic.name, context().topic_ids);
    if (!error.ok()) {
      // The topic may be there, but not in the file.
    } else if (partitions > kNewPartitionsMax) {
      error = {KafkaError::kPolicyViolation, absl::StrCat("the request asks for ", partitions, " partitions, at most ",
                                                          kNewPartitionsMax, " are made by one")};
    } else if (times_named[i] > 1) {
      error = kNamedTwice;
    } else if (!name.ok()) {
      error = {KafkaError::kInvalidTopicException, std::string(name.message())};
    } else if (context().being_deleted.contains(topic.name)) {
      error = {KafkaError::kRequestTimedOut, absl::StrCat("topic ", topic.name,
                                                          " is still being deleted: a broker that has a replica of it "
                                                          "does not respond")};
    } else if (context().topic_ids.contains(topic.name)) {
      error = {KafkaError::kTopicAlreadyExists, absl::StrCat("topic ", topic.name, " already exists")};
    } else if (const absl::Status known = ApplyTopicSettings(SettingsOf(topic), config_.topic_defaults).status();
               !known.ok()) {
      error = {KafkaError::kInvalidConfig, std::string(known.message())};
    } else {
      assignments = Assign(topic, error);
    }
    Fill(answer, error);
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
  const std::vector<size_t> times_named = CountNamed(topics, TopicKey);
  absl::flat_hash_map<Uuid, std::string> names;
  for (const auto& [name, id] : context().topic_ids) names[id] = name;
  const ApiError waiting = StoreWhatWaits();
  std::vector<Controller::Requests> to_send;
  for (size_t i = 0; i < topics.size(); ++i) {
    const DeleteTopicState& asked = topics[i];
    if (times_named[i] == 0) continue;  // the response has it already
    DeletableTopicResult& answer = response.responses.emplace_back();
    const auto& ids = context().topic_ids;
    const auto by_id = names.find(asked.topic_id);
    const auto found = asked.name ? ids.find(*asked.name) : by_id == names.end() ? ids.end() : ids.find(by_id->second);
    answer.name = asked.name;
    answer.topic_id = asked.topic_id;
    if (!config_.delete_topic_enable) {
      answer.error_code = KafkaError::kTopicDeletionDisabled;
      continue;
    }
    if (times_named[i] > 1 || !waiting.ok()) {
      Fill(answer, times_named[i] > 1 ? kNamedTwice : waiting);
      continue;
    }
    if (found == ids.end() || context().being_deleted.contains(found->first)) {
      answer.error_code = asked.name ? KafkaError::kUnknownTopicOrPartition : KafkaError::kUnknownTopicId;
      continue;
    }
    const std::string name = found->first;
    answer.name = name;
    answer.topic_id = found->second;
    to_send.push_back(controller_.DeleteTopic(name));
  }
  FailIfNotStored(response.responses, StoreAndSend(std::move(to_send)));
}

void ControllerService::Handle(const AlterPartitionReassignmentsRequest& request,
                               AlterPartitionReassignmentsResponse& response) {
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  const ApiError waiting = StoreWhatWaits();
  std::vector<Controller::Requests> to_send;
  for (const ReassignableTopic& topic : request.topics) {
    ReassignableTopicResponse& answers = response.responses.emplace_back();
    answers.name = topic.name;
    for (const ReassignablePartition& asked : topic.partitions) {
      ReassignablePartitionResponse& answer = answers.partitions.emplace_back();
      answer.partition_index = asked.partition_index;
      const TopicPartition partition{topic.name, asked.partition_index};
      if (!waiting.ok()) {
        Fill(answer, waiting);
        continue;
      }
      const auto assigned = context().assignments.find(partition);
      if (!request.allow_replication_factor_change && asked.replicas && assigned != context().assignments.end() &&
          asked.replicas->size() != context().OriginOf(partition).size()) {
        Fill(answer, {KafkaError::kInvalidReplicationFactor, "the number of replicas would change"});
        continue;
      }
      Controller::ReassignmentDecision decision = controller_.Reassign(partition, asked.replicas);
      if (decision.error.ok()) to_send.push_back(std::move(decision.requests));
      Fill(answer, decision.error);
    }
  }
  const ApiError stored = StoreAndSend(std::move(to_send));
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
    if (response.topics.empty() || response.topics.back().name != partition.topic)
      response.topics.push_back({.name = partition.topic, .partitions = {}});
    response.topics.back().partitions.push_back({.partition_index = partition.partition,
                                                 .replicas = context().assignments.at(partition),
                                                 .adding_replicas = change.Adding(),
                                                 .removing_replicas = change.Removing()});
  }
}

}  // namespace slipstream
