#include "broker/requests/create_topics_handler.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/requests/configs_handler.h"
#include "broker/requests/named_once.h"
#include "broker/topic_name.h"
#include "log/base/topic_partition.h"

namespace slipstream {
namespace {

constexpr int16_t kDefaultsFromVersion = 4;  // before it -1 is no number of partitions

// With an assignment of replicas to every partition, which can only name this broker.
ApiError CheckAssigned(const CreatableTopic& topic) {
  if (topic.num_partitions != -1 || topic.replication_factor != -1)
    return {KafkaError::kInvalidRequest, "with an assignment, partition count and replication factor must be -1"};
  const auto count = static_cast<int32_t>(topic.assignments.size());
  std::vector<bool> seen(topic.assignments.size());
  for (const CreatableReplicaAssignment& assignment : topic.assignments) {
    const int32_t number = assignment.partition_index;
    if (number < 0 || number >= count || seen[static_cast<size_t>(number)])
      return {KafkaError::kInvalidReplicaAssignment, "partitions must be numbered from 0 without gaps"};
    seen[static_cast<size_t>(number)] = true;
    if (assignment.broker_ids != std::vector<BrokerId>{kLeaderBrokerId})
      return {KafkaError::kInvalidReplicaAssignment, absl::StrCat("the only broker is ", kLeaderBrokerId.value)};
  }
  return {};
}

ApiError CheckCounted(const CreatableTopic& topic, int16_t version) {
  const bool defaults = version >= kDefaultsFromVersion;
  if (topic.num_partitions < 1 && !(topic.num_partitions == -1 && defaults))
    return {KafkaError::kInvalidPartitions, absl::StrCat(topic.num_partitions, " partitions, at least 1 is required")};
  if (topic.replication_factor != 1 && !(topic.replication_factor == -1 && defaults))
    return {KafkaError::kInvalidReplicationFactor,
            absl::StrCat("replication factor ", topic.replication_factor, ", there is one broker")};
  return {};
}

ApiError CheckNewTopic(const CreatableTopic& topic, int16_t version, TopicCatalog& catalog) {
  if (const absl::Status name = catalog.CheckNewName(topic.name); !name.ok())
    return {absl::IsAlreadyExists(name) ? KafkaError::kTopicAlreadyExists : KafkaError::kInvalidTopicException,
            std::string(name.message())};
  for (const CreatableTopicConfig& config : topic.configs)
    if (!config.value) return {KafkaError::kInvalidConfig, absl::StrCat(config.name, " has no value")};
  if (ApiError settings = CheckSettingsOf(topic, catalog.defaults()); !settings.ok()) return settings;
  if (ApiError placed = topic.assignments.empty() ? CheckCounted(topic, version) : CheckAssigned(topic); !placed.ok())
    return placed;
  return CheckEnoughReplicas(1, ApplyTopicSettings(SettingsOf(topic), catalog.defaults())->min_isr);
}

// `room`: how many new partitions the request may still have; those of this topic are taken from it.
ApiError CheckMorePartitions(const CreatePartitionsTopic& asked, const HostedTopic* topic, int64_t& room) {
  if (topic == nullptr) return {KafkaError::kUnknownTopicOrPartition};
  const int32_t there = topic->partitions.empty() ? 0 : topic->partitions.rbegin()->first + 1;
  if (asked.count <= there)
    return {KafkaError::kInvalidPartitions,
            absl::StrCat("topic ", topic->name, " has ", there, " partitions, and cannot be changed to ", asked.count,
                         ": partitions can only be added")};
  if (asked.count - there > room)
    return {KafkaError::kPolicyViolation,
            absl::StrCat("at most ", kNewPartitionsMax, " partitions can be created by one request")};
  room -= asked.count - there;
  if (!asked.assignments) return {};
  const bool ours = std::ranges::all_of(*asked.assignments, [](const CreatePartitionsAssignment& assignment) {
    return assignment.broker_ids == std::vector<BrokerId>{kLeaderBrokerId};
  });
  if (ours && asked.assignments->size() == static_cast<size_t>(asked.count - there)) return {};
  return {KafkaError::kInvalidReplicaAssignment,
          absl::StrCat("each new partition must be assigned to broker ", kLeaderBrokerId.value, ", the only one")};
}

int32_t PartitionsOfNewTopic(const CreatableTopic& topic, int32_t num_partitions) {
  if (!topic.assignments.empty()) return static_cast<int32_t>(topic.assignments.size());
  return topic.num_partitions == -1 ? num_partitions : std::max(0, topic.num_partitions);
}

}  // namespace

int64_t PartitionsOf(const CreateTopicsRequest& request, int32_t num_partitions) {
  int64_t partitions = 0;
  for (const CreatableTopic& topic : request.topics) partitions += PartitionsOfNewTopic(topic, num_partitions);
  return partitions;
}

ApiError CheckPartitionsOf(const CreateTopicsRequest& request, int32_t num_partitions) {
  const int64_t partitions = PartitionsOf(request, num_partitions);
  if (partitions <= kNewPartitionsMax) return {};
  return {KafkaError::kPolicyViolation, absl::StrCat("the request asks for ", partitions, " partitions, at most ",
                                                     kNewPartitionsMax, " can be created by one request")};
}

TopicSettings SettingsOf(const CreatableTopic& topic) {
  TopicSettings settings;
  for (const CreatableTopicConfig& config : topic.configs) settings[config.name] = config.value.value_or("");
  return settings;
}

ApiError CheckEnoughReplicas(int64_t replicas, int32_t min_isr) {
  if (replicas >= min_isr) return {};
  return {KafkaError::kInvalidReplicationFactor,
          absl::StrCat("replication factor ", replicas, " is below min.insync.replicas=", min_isr,
                       ", so fewer replicas would acknowledge a record; raise the factor, or set min.insync.replicas=",
                       replicas, " for this topic")};
}

ApiError CheckSettingsOf(const CreatableTopic& topic, const TopicConfig& defaults) {
  const absl::Status applied = ApplyTopicSettings(SettingsOf(topic), defaults).status();
  return applied.ok() ? ApiError() : ApiError{KafkaError::kInvalidConfig, std::string(applied.message())};
}

asio::awaitable<void> HandleCreatePartitions(const CreatePartitionsRequest& request, TopicCatalog& catalog,
                                             IoQueue& queue, CreatePartitionsResponse& response) {
  int64_t room = kNewPartitionsMax;  // for all topics of the request
  for (const auto& [asked, refusal] : EachOnce(request.topics, NameKey)) {
    CreatePartitionsTopicResult& answer = response.results.emplace_back(asked.name);
    co_await catalog.WaitForCreation(asked.name);  // or for partitions that another client adds
    HostedTopic* const topic = catalog.Find(asked.name);
    SetError(answer, refusal.ok() ? CheckMorePartitions(asked, topic, room) : refusal);
    if (answer.error_code != KafkaError::kNone || request.validate_only) continue;
    const absl::Status added = co_await catalog.AddPartitions(*topic, asked.count, queue);
    if (!added.ok()) SetError(answer, KafkaError::kKafkaStorageError, added.message());
  }
}

asio::awaitable<void> HandleCreateTopics(const CreateTopicsRequest& request, int16_t version, TopicCatalog& catalog,
                                         IoQueue& queue, CreateTopicsResponse& response) {
  const ApiError too_many = CheckPartitionsOf(request, catalog.num_partitions());
  absl::flat_hash_set<std::string> metric_names;  // of the topics to create
  std::vector<NewTopic> wanted;
  std::vector<size_t> places;  // in the response
  for (const auto& [topic, refusal] : EachOnce(request.topics, NameKey)) {
    ApiError error = too_many.ok() ? refusal : too_many;
    if (error.ok()) error = CheckNewTopic(topic, version, catalog);
    if (error.ok() && !metric_names.insert(MetricName(topic.name)).second)
      error = {KafkaError::kInvalidTopicException,
               "collides with another topic of the request: metric names treat '.' and '_' as the same"};
    CreatableTopicResult& answer = response.topics.emplace_back(topic.name);
    SetError(answer, error);
    if (!error.ok()) continue;
    answer.num_partitions = PartitionsOfNewTopic(topic, catalog.num_partitions());
    answer.replication_factor = 1;
    answer.configs = ConfigsOfNewTopic(SettingsOf(topic), catalog.defaults());
    if (request.validate_only) continue;
    wanted.push_back({topic.name, answer.num_partitions, SettingsOf(topic)});
    places.push_back(response.topics.size() - 1);
  }
  if (wanted.empty()) co_return;
  const std::vector<absl::StatusOr<Uuid>> created = co_await catalog.Create(std::move(wanted), queue);
  for (size_t i = 0; i < created.size(); ++i) {
    CreatableTopicResult& answer = response.topics[places[i]];
    if (created[i].ok())
      answer.topic_id = *created[i];
    else
      SetError(answer, KafkaError::kKafkaStorageError, created[i].status().message());
  }
}

}  // namespace slipstream
