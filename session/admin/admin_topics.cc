// Admin: topics, their settings, replicas and ACLs.
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "log/status.h"
#include "session/admin/admin.h"
#include "session/admin/request_parts.h"
#include "session/admin/setting_values.h"
#include "session/wire/entry_of.h"
#include "session/wire/messages/alter_partition_reassignments.h"

namespace slipstream {
namespace {

constexpr int16_t kCreateTopicsWithDefaults = 4;

bool IsNotController(const auto& result) { return result.error_code == KafkaError::kNotController; }
bool IsNotController(const CreateTopicsResponse& response) {
  return !response.topics.empty() && IsNotController(response.topics.front());
}
bool IsNotController(const CreatePartitionsResponse& response) {
  return !response.results.empty() && IsNotController(response.results.front());
}

}  // namespace

// With KRaft every broker passes the request on. With ZooKeeper only the controller takes it.
template <class Request>
asio::awaitable<absl::Status> Admin::CallController(const Request& request, typename Request::Response& response) {
  const absl::Status called = co_await CallVia(AnyBroker(), request, response);
  if (!called.ok() || !IsNotController(response) || !metadata_.brokers.contains(metadata_.controller_id))
    co_return called;
  response = {};
  co_return co_await CallVia(brokers_.To(metadata_.controller_id), request, response);
}

Admin::Result<ClusterMetadata> Admin::LookUpTopics(BrokerId broker, std::set<std::string> topics) {
  MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace();
  for (const std::string& topic : topics) request.topics->push_back({.name = topic});
  MetadataResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(brokers_.To(broker), request, response));
  co_return ClusterMetadata::From(response);
}

// Returns -1 if the cluster applies its default by itself.
Admin::Result<int16_t> Admin::DefaultReplicationFactor() {
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> any, co_await AnyBroker());
  const std::vector<BrokerId> brokers = LiveBrokers();
  if (any->VersionFor(ApiKey::kCreateTopics, kCreateTopicsWithDefaults, CreateTopicsRequest::kVersionMax).ok() ||
      brokers.empty())
    co_return -1;
  DescribeConfigsRequest request;
  request.resources.push_back({ConfigResourceType::kBroker, absl::StrCat(brokers.front().value), std::nullopt});
  DescribeConfigsResponse response;
  const absl::Status called = co_await CallVia(brokers_.To(brokers.front()), request, response);
  if (IsRetriable(called)) co_return called;
  for (const DescribeConfigsResult& broker : response.results)
    for (const DescribeConfigsResourceResult& setting : broker.configs)
      if (int32_t factor = 0;
          setting.name == "default.replication.factor" && absl::SimpleAtoi(setting.value.value_or(""), &factor))
        co_return static_cast<int16_t>(factor);
  constexpr size_t kUsualFactor = 3;  // for a client that may not read the brokers' settings
  co_return static_cast<int16_t>(std::min(kUsualFactor, brokers.size()));
}

Admin::Result<std::vector<CreatableTopicResult>> Admin::CreateTopics(std::vector<CreatableTopic> topics,
                                                                     bool only_check) {
  std::vector<CreatableTopicResult> results;
  const auto wants_default = [](const CreatableTopic& topic) {
    return topic.replication_factor < 0 && topic.assignments.empty();
  };
  if (std::ranges::any_of(topics, wants_default)) {
    SLIP_CO_ASSIGN_OR_RETURN(const int16_t factor, co_await DefaultReplicationFactor());
    for (CreatableTopic& topic : topics)
      if (wants_default(topic)) topic.replication_factor = factor;
  }
  for (std::vector<CreatableTopic>& some : DivideAmongRequests(std::move(topics))) {
    const CreateTopicsRequest request{
        .topics = std::move(some), .timeout_ms = timeout_ms_, .validate_only = only_check};
    CreateTopicsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await CallController(request, response));
    std::ranges::move(response.topics, std::back_inserter(results));
  }
  co_return results;
}

Admin::Result<std::vector<CreatePartitionsTopicResult>> Admin::CreatePartitions(
    std::vector<CreatePartitionsTopic> topics) {
  std::vector<CreatePartitionsTopicResult> results;
  for (std::vector<CreatePartitionsTopic>& some : DivideAmongRequests(std::move(topics))) {
    const CreatePartitionsRequest request{.topics = std::move(some), .timeout_ms = timeout_ms_};
    CreatePartitionsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await CallController(request, response));
    std::ranges::move(response.results, std::back_inserter(results));
  }
  co_return results;
}

Admin::Result<std::vector<DescribeConfigsResult>> Admin::DescribeSettings(std::vector<std::string> topics) {
  return DescribeSettings(std::move(topics), {});
}

Admin::Result<std::vector<DescribeConfigsResult>> Admin::DescribeSettings(std::vector<std::string> topics,
                                                                          std::span<const char* const> names) {
  std::optional<std::vector<std::string>> keys;
  if (!names.empty()) keys.emplace(names.begin(), names.end());
  std::vector<DescribeConfigsResult> results;
  for (const std::vector<std::string>& some : DivideAmongRequests(std::move(topics), kTopicsAtOnce)) {
    DescribeConfigsRequest request{.include_synonyms = !keys};
    for (const std::string& name : some) request.resources.push_back({ConfigResourceType::kTopic, name, keys});
    DescribeConfigsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await CallVia(AnyBroker(), request, response));
    std::ranges::move(response.results, std::back_inserter(results));
  }
  for (DescribeConfigsResult& topic : results)
    for (DescribeConfigsResourceResult& setting : topic.configs)
      setting.value = AsValueOfKafka(setting.name, std::move(setting.value));
  co_return results;
}

Admin::Result<std::vector<AlterConfigsResourceResponse>> Admin::ChangeSettings(SettingChanges changes) {
  std::erase_if(changes, [](const auto& topic) { return topic.second.empty(); });
  if (changes.empty()) co_return std::vector<AlterConfigsResourceResponse>();
  IncrementalAlterConfigsRequest request;
  for (const auto& [topic, settings] : changes)
    request.resources.push_back({ConfigResourceType::kTopic, topic, settings});
  IncrementalAlterConfigsResponse response;
  const absl::Status called = co_await CallVia(AnyBroker(), request, response);
  if (absl::IsUnimplemented(called)) co_return co_await ReplaceSettings(std::move(changes));
  if (!called.ok()) co_return called;
  co_return std::move(response.responses);
}

// The old AlterConfigs resets every setting that it does not name.
Admin::Result<std::vector<AlterConfigsResourceResponse>> Admin::ReplaceSettings(SettingChanges changes) {
  std::vector<std::string> topics;
  for (const auto& [topic, settings] : changes) topics.push_back(topic);
  SLIP_CO_ASSIGN_OR_RETURN(const auto described, co_await DescribeSettings(std::move(topics)));
  std::vector<AlterConfigsResourceResponse> results;
  AlterConfigsRequest request;
  for (const DescribeConfigsResult& topic : described) {
    const std::string& name = topic.resource_name;
    if (topic.error_code == KafkaError::kNone)
      request.resources.push_back({ConfigResourceType::kTopic, name, OwnSettingsAfter(topic, changes[name])});
    else
      results.push_back({topic.error_code, topic.error_message, ConfigResourceType::kTopic, name});
  }
  AlterConfigsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(AnyBroker(), request, response));
  std::ranges::move(response.responses, std::back_inserter(results));
  co_return results;
}

Admin::Result<std::vector<RefusedPartition>> Admin::Reassign(std::map<TopicPartition, std::vector<BrokerId>> replicas) {
  std::vector<RefusedPartition> refused;
  if (replicas.empty()) co_return refused;
  AlterPartitionReassignmentsRequest request;
  for (auto& [partition, brokers] : replicas)
    EntryOf(partition.topic, request.topics).partitions.push_back({partition.partition, std::move(brokers)});
  AlterPartitionReassignmentsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallController(request, response));
  SLIP_CO_RETURN_IF_ERROR(Refusal("reassigning partitions", response.error_code, response.error_message));
  for (const ReassignableTopicResponse& topic : response.responses)
    for (const ReassignablePartitionResponse& result : topic.partitions)
      if (result.error_code != KafkaError::kNone)
        refused.push_back({{topic.name, result.partition_index}, result.error_code, result.error_message});
  co_return refused;
}

Admin::Result<std::vector<RefusedPartition>> Admin::ElectLeaders(ElectionType type,
                                                                 std::vector<TopicPartition> partitions) {
  std::vector<RefusedPartition> refused;
  if (partitions.empty()) co_return refused;
  ElectLeadersRequest request;
  request.election_type = type;
  request.topic_partitions.emplace();
  for (const TopicPartition& partition : partitions)
    EntryOf(partition.topic, *request.topic_partitions, &ElectLeadersTopic::topic)
        .partitions.push_back(partition.partition);
  ElectLeadersResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallController(request, response));
  SLIP_CO_RETURN_IF_ERROR(Refusal("electing leaders", response.error_code));
  for (const ElectedTopic& topic : response.replica_election_results)
    for (const ElectedPartition& result : topic.partition_result)
      if (result.error_code != KafkaError::kNone && result.error_code != KafkaError::kElectionNotNeeded)
        refused.push_back({{topic.topic, result.partition_id}, result.error_code, result.error_message});
  co_return refused;
}

Admin::Result<std::vector<DescribeAclsResource>> Admin::DescribeTopicAcls() {
  const DescribeAclsRequest request{.resource_type_filter = AclResourceType::kTopic};
  DescribeAclsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(AnyBroker(), request, response));
  SLIP_CO_RETURN_IF_ERROR(Refusal("reading ACLs", response.error_code, response.error_message));
  co_return std::move(response.resources);
}

Admin::Result<std::vector<absl::Status>> Admin::CreateAcls(std::vector<AclCreation> acls) {
  std::vector<absl::Status> results;
  if (acls.empty()) co_return results;
  const CreateAclsRequest request{.creations = std::move(acls)};
  CreateAclsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(AnyBroker(), request, response));
  for (const AclCreationResult& result : response.results)
    results.push_back(Refusal("creating ACLs", result.error_code, result.error_message));
  results.resize(request.creations.size(), absl::UnavailableError("the response lacks an ACL"));
  co_return results;
}

}  // namespace slipstream
