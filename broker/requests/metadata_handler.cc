#include "broker/requests/metadata_handler.h"

#include <absl/container/flat_hash_set.h>

#include <utility>

#include "broker/requests/create_topics_handler.h"
#include "broker/topic_name.h"
#include "log/base/topic_partition.h"

namespace slipstream {
namespace {

void Describe(const HostedTopic& topic, MetadataResponseTopic& answer) {
  answer.name = topic.name;
  answer.topic_id = topic.id;
  answer.is_internal = IsInternalTopic(topic.name);
  answer.partitions.reserve(topic.partitions.size());
  for (const auto& [number, partition] : topic.partitions) {
    answer.partitions.push_back({.error_code = KafkaError::kNone,
                                 .partition_index = number,
                                 .leader_id = kLeaderBrokerId,
                                 .leader_epoch = partition->leader_epoch,
                                 .replica_nodes = {kLeaderBrokerId},
                                 .isr_nodes = {kLeaderBrokerId},
                                 .offline_replicas = {}});
  }
}

// Creates topics, all at once. Returns those that could not be created.
asio::awaitable<absl::flat_hash_set<std::string>> CreateMissing(const std::vector<const MetadataRequestTopic*>& named,
                                                                const ClientRights& rights, TopicCatalog& catalog,
                                                                IoQueue& queue) {
  constexpr ApiRight kCreate = RightFor(ApiKey::kCreateTopics);
  for (const MetadataRequestTopic* const asked : named)
    if (asked->name) co_await catalog.WaitForCreation(*asked->name);  // another client has asked for it too
  std::vector<NewTopic> missing;
  absl::flat_hash_set<std::string> metric_names;
  for (const MetadataRequestTopic* const asked : named) {
    if (!asked->name) continue;
    if (rights.May(kCreate, *asked->name) && catalog.CheckNewName(*asked->name).ok() &&
        metric_names.insert(MetricName(*asked->name)).second)
      missing.push_back({.name = *asked->name, .partitions = catalog.num_partitions()});
  }
  absl::flat_hash_set<std::string> failed;
  const int64_t partitions = static_cast<int64_t>(missing.size()) * catalog.num_partitions();
  if (missing.empty() || partitions > kNewPartitionsMax) co_return failed;
  const std::vector<absl::StatusOr<Uuid>> created = co_await catalog.Create(missing, queue);
  for (size_t i = 0; i < created.size(); ++i)
    if (!created[i].ok()) failed.insert(missing[i].name);
  co_return failed;
}

MetadataResponseTopic DescribeNamed(const MetadataRequestTopic& asked, bool may_create, const ClientRights& rights,
                                    TopicCatalog& catalog) {
  const HostedTopic* const topic = asked.name ? catalog.Find(*asked.name) : catalog.Find(asked.topic_id);
  const std::string* const name = topic != nullptr ? &topic->name : asked.name ? &*asked.name : nullptr;
  MetadataResponseTopic answer;
  if (name != nullptr && !rights.May(RightFor(ApiKey::kMetadata), *name)) {
    answer = UnknownTopic(asked);  // has only what the client has sent
    answer.error_code = KafkaError::kTopicAuthorizationFailed;
  } else if (topic != nullptr) {
    Describe(*topic, answer);
  } else {
    answer = UnknownTopic(asked);
    if (asked.name && may_create && absl::IsInvalidArgument(catalog.CheckNewName(*asked.name)))
      answer.error_code = KafkaError::kInvalidTopicException;
  }
  return answer;
}

}  // namespace

std::optional<std::vector<const MetadataRequestTopic*>> TopicsNamedIn(const MetadataRequest& request, int16_t version) {
  if (!request.topics || (version == 0 && request.topics->empty())) return std::nullopt;
  std::vector<const MetadataRequestTopic*> named;
  absl::flat_hash_set<std::pair<absl::string_view, Uuid>> seen;
  for (const MetadataRequestTopic& topic : *request.topics) {
    const absl::string_view name = topic.name ? absl::string_view(*topic.name) : absl::string_view();
    if (seen.emplace(name, topic.name ? Uuid{} : topic.topic_id).second) named.push_back(&topic);
  }
  return named;
}

MetadataResponseTopic UnknownTopic(const MetadataRequestTopic& asked) {
  MetadataResponseTopic answer;
  answer.error_code = asked.name ? KafkaError::kUnknownTopicOrPartition : KafkaError::kUnknownTopicId;
  if (asked.name && !ValidateTopicName(*asked.name).ok()) answer.error_code = KafkaError::kInvalidTopicException;
  answer.name = asked.name;
  if (!asked.name) answer.topic_id = asked.topic_id;
  return answer;
}

asio::awaitable<void> HandleMetadata(const MetadataRequest& request, int16_t version, const MetadataConfig& config,
                                     ClientRights rights, TopicCatalog& catalog, IoQueue& queue,
                                     MetadataResponse& response) {
  response.brokers.push_back({.node_id = kLeaderBrokerId,
                              .host = config.advertised.host,
                              .port = config.advertised.port,
                              .rack = std::nullopt});
  response.cluster_id = catalog.cluster_id();
  response.controller_id = kLeaderBrokerId;
  const auto named = TopicsNamedIn(request, version);
  if (!named) {
    for (const auto& [name, topic] : catalog.topics())
      if (rights.May(RightFor(ApiKey::kMetadata), name)) Describe(*topic, response.topics.emplace_back());
    co_return;
  }
  const bool may_create = config.auto_create && request.allow_auto_topic_creation;
  absl::flat_hash_set<std::string> failed;
  if (may_create) failed = co_await CreateMissing(*named, rights, catalog, queue);
  for (const MetadataRequestTopic* const asked : *named) {
    MetadataResponseTopic& answer = response.topics.emplace_back(DescribeNamed(*asked, may_create, rights, catalog));
    if (asked->name && failed.contains(*asked->name)) answer.error_code = KafkaError::kKafkaStorageError;
  }
}

}  // namespace slipstream
