#include "broker/requests/describe_handler.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/requests/authorized_operations.h"
#include "session/wire/messages/describe_cluster.h"
#include "session/wire/messages/describe_topic_partitions.h"
#include "session/wire/messages/list_config_resources.h"

namespace slipstream {
namespace {

constexpr int32_t kPagePartitionsMax = 2'000;  // Kafka's max.request.partition.size.limit

MetadataRequest MetadataOfAllTopics() {
  MetadataRequest request;
  request.topics.reset();
  request.allow_auto_topic_creation = false;
  return request;
}

asio::awaitable<absl::Status> HandleDescribeCluster(const MetadataSource& source, const DescribeClusterRequest& request,
                                                    const ClientRequest& from, DescribeClusterResponse& response) {
  if (request.endpoint_type != EndpointType::kBrokers) {
    const bool is_known = request.endpoint_type == EndpointType::kControllers;
    response.error_code = is_known ? KafkaError::kMismatchedEndpointType : KafkaError::kUnsupportedEndpointType;
    response.error_message = "slipstream lead has only broker endpoints";
    co_return absl::OkStatus();
  }
  MetadataRequest no_topics = MetadataOfAllTopics();
  no_topics.topics.emplace();
  MetadataResponse metadata;
  SLIP_CO_RETURN_IF_ERROR(co_await source(no_topics, from, metadata));
  response.cluster_id = metadata.cluster_id.value_or("");
  response.controller_id = metadata.controller_id;
  for (const MetadataResponseBroker& broker : metadata.brokers)
    response.brokers.push_back(
        {.broker_id = broker.node_id, .host = broker.host, .port = broker.port, .rack = broker.rack});
  if (request.include_cluster_authorized_operations)
    response.cluster_authorized_operations =
        AuthorizedOperations(from.rights, AclResourceType::kCluster, kClusterResource);
  co_return absl::OkStatus();
}

DescribeTopicPartitionsPartition ToPagePartition(const MetadataResponsePartition& partition) {
  return {.error_code = KafkaError::kNone,  // without a leader too: leader_id is -1 then
          .partition_index = partition.partition_index,
          .leader_id = partition.leader_id,
          .leader_epoch = partition.leader_epoch,
          .replica_nodes = partition.replica_nodes,
          .isr_nodes = partition.isr_nodes,
          .eligible_leader_replicas = std::vector<BrokerId>(),
          .last_known_elr = std::vector<BrokerId>(),
          .offline_replicas = partition.offline_replicas};
}

// Fills in up to `room` partitions from `first` on. REQUIRES: `topics` have names, and are sorted by them.
void FillPage(const std::vector<MetadataResponseTopic>& topics, const PartitionCursor& first, int32_t room,
              const ClientRights& rights, DescribeTopicPartitionsResponse& response) {
  for (const MetadataResponseTopic& topic : topics) {
    if (*topic.name < first.topic_name) continue;
    if (room == 0) {
      response.next_cursor = PartitionCursor{*topic.name, 0};
      return;
    }
    DescribeTopicPartitionsTopic& described = response.topics.emplace_back();
    described.error_code = topic.error_code;
    described.name = topic.name;
    described.topic_id = topic.topic_id;
    described.is_internal = topic.is_internal;
    described.topic_authorized_operations = AuthorizedOperations(rights, AclResourceType::kTopic, *topic.name);
    for (const MetadataResponsePartition& partition : topic.partitions) {
      if (*topic.name == first.topic_name && partition.partition_index < first.partition_index) continue;
      if (room == 0) {
        response.next_cursor = PartitionCursor{*topic.name, partition.partition_index};
        return;
      }
      described.partitions.push_back(ToPagePartition(partition));
      --room;
    }
  }
}

void RefuseTopicPartitions(const DescribeTopicPartitionsRequest& request, DescribeTopicPartitionsResponse& response) {
  for (const TopicToDescribe& topic : request.topics)
    response.topics.push_back({.error_code = KafkaError::kInvalidRequest, .name = topic.name});
}

asio::awaitable<absl::Status> HandleDescribeTopicPartitions(const MetadataSource& source, ClientRequest& from) {
  DescribeTopicPartitionsRequest request;
  SLIP_CO_RETURN_IF_ERROR(from.Decode(request));
  const PartitionCursor first = request.cursor.value_or(PartitionCursor());
  const bool is_cursor_named =
      std::ranges::find(request.topics, first.topic_name, &TopicToDescribe::name) != request.topics.end();
  DescribeTopicPartitionsResponse response;
  if (first.partition_index < 0 || (request.cursor && !request.topics.empty() && !is_cursor_named)) {
    RefuseTopicPartitions(request, response);
  } else {
    MetadataRequest asked = MetadataOfAllTopics();
    if (!request.topics.empty()) asked.topics.emplace();
    for (const TopicToDescribe& topic : request.topics) asked.topics->push_back({.name = topic.name});
    MetadataResponse metadata;
    SLIP_CO_RETURN_IF_ERROR(co_await source(asked, from, metadata));  // checks the rights
    std::ranges::sort(metadata.topics, {}, &MetadataResponseTopic::name);
    const int32_t room = std::clamp(request.response_partition_limit, 1, kPagePartitionsMax);
    FillPage(metadata.topics, first, room, from.rights, response);
  }
  co_return from.Respond(response);
}

bool IsResourceType(ConfigResourceType type) {
  using enum ConfigResourceType;
  return type == kTopic || type == kBroker || type == kBrokerLogger || type == kClientMetrics || type == kGroup;
}

// Only topics and brokers have settings here.
asio::awaitable<absl::Status> HandleListConfigResources(const MetadataSource& source,
                                                        const ListConfigResourcesRequest& request,
                                                        const ClientRequest& from,
                                                        ListConfigResourcesResponse& response) {
  const std::vector<ConfigResourceType>& types = request.resource_types;
  if (!std::ranges::all_of(types, IsResourceType)) response.error_code = KafkaError::kUnsupportedVersion;
  if (from.header.version == 0 || response.error_code != KafkaError::kNone) co_return absl::OkStatus();
  const MetadataRequest all = MetadataOfAllTopics();
  MetadataResponse metadata;
  SLIP_CO_RETURN_IF_ERROR(co_await source(all, from, metadata));
  if (types.empty() || std::ranges::count(types, ConfigResourceType::kBroker) > 0)
    for (const MetadataResponseBroker& broker : metadata.brokers)
      response.config_resources.push_back({absl::StrCat(broker.node_id.value), ConfigResourceType::kBroker});
  if (types.empty() || std::ranges::count(types, ConfigResourceType::kTopic) > 0)
    for (const MetadataResponseTopic& topic : metadata.topics)
      response.config_resources.push_back({*topic.name, ConfigResourceType::kTopic});
  co_return absl::OkStatus();
}

}  // namespace

void ServeDescriptions(RequestTable& requests, const MetadataSource& source) {
  requests.Serve<DescribeClusterRequest>([source](const auto& request, auto& response, const ClientRequest& from) {
    return HandleDescribeCluster(source, request, from, response);
  });
  requests.Serve(Served<DescribeTopicPartitionsRequest>(),
                 [source](ClientRequest& from) { return HandleDescribeTopicPartitions(source, from); });
  requests.Serve<ListConfigResourcesRequest>([source](const auto& request, auto& response, const ClientRequest& from) {
    return HandleListConfigResources(source, request, from, response);
  });
}

void RemoveDescriptions(RequestTable& requests) {
  for (const ApiKey api : {ApiKey::kDescribeCluster, ApiKey::kDescribeTopicPartitions, ApiKey::kListConfigResources})
    requests.Remove(api);
}

}  // namespace slipstream
