// Admin: topics, their settings, replicas and ACLs.
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "log/base/status.h"
#include "session/admin/admin.h"
#include "session/admin/ask_at_once.h"
#include "session/admin/request_parts.h"
#include "session/admin/setting_values.h"
#include "session/wire/entry_of.h"
#include "session/wire/messages/alter_partition_reassignments.h"
#include "session/wire/messages/delete_acls.h"
#include "session/wire/messages/delete_records.h"

namespace slipstream {
namespace {

constexpr int16_t kCreateTopicsWithDefaults = 4;
constexpr int32_t kDeleteRecordsTimeoutMs = 5'000;
// Somebody may raise the quota, and a throttled request costs none of it.
constexpr std::chrono::milliseconds kQuotaWaitMax{60'000};
constexpr char kQuotaIsUsedUp[] = "the quota controller_mutation_rate is used up for now";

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

template <class Request, class TopicResult>
Admin::Result<std::vector<TopicResult>> Admin::CreateWithinQuota(Request request,
                                                                 std::vector<TopicResult> Request::Response::*list) {
  std::vector<TopicResult> results;
  for (auto& some : DivideAmongRequests(std::move(request.topics))) {
    request.topics = std::move(some);
    typename Request::Response response;
    const bool is_sent = request.validate_only || !awaits_quota();
    if (is_sent) {
      SLIP_CO_RETURN_IF_ERROR(co_await CallController(request, response));
    } else {
      for (const auto& topic : request.topics) {
        TopicResult& result = (response.*list).emplace_back();
        result.name = topic.name;
        result.error_code = KafkaError::kThrottlingQuotaExceeded;
      }
    }
    const auto wait = std::min(std::chrono::milliseconds(response.throttle_time_ms), kQuotaWaitMax);
    for (TopicResult& result : response.*list) {
      if (result.error_code == KafkaError::kThrottlingQuotaExceeded) {
        result.error_message = kQuotaIsUsedUp;
        if (is_sent) quota_returns_at_ = std::chrono::steady_clock::now() + wait;
      }
      results.push_back(std::move(result));
    }
  }
  co_return results;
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

Admin::Result<std::vector<MetadataResponseTopic>> Admin::DescribeTopicRights(std::vector<std::string> topics) {
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> any, co_await AnyBroker());
  std::vector<MetadataResponseTopic> described;
  const auto ask = [&](const std::vector<std::string>& some) -> asio::awaitable<absl::Status> {
    MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.include_topic_authorized_operations = true;
    request.topics.emplace();
    for (const std::string& topic : some) request.topics->push_back({.name = topic});
    MetadataResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await any->Call(request, response));
    std::ranges::move(response.topics, std::back_inserter(described));
    co_return absl::OkStatus();
  };
  SLIP_CO_RETURN_IF_ERROR(co_await AskAtOnce(io_, DivideAmongRequests(std::move(topics), kTopicsAtOnce), ask));
  co_return described;
}

// Returns -1 if the cluster applies its default by itself.
Admin::Result<int16_t> Admin::DefaultReplicationFactor() {
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> any, co_await AnyBroker());
  const std::vector<BrokerId> brokers = LiveBrokers();
  if (any->VersionFor(ApiKey::kCreateTopics, kCreateTopicsWithDefaults, CreateTopicsRequest::kVersionMax).ok() ||
      brokers.empty())
    co_return -1;
  const std::vector<std::string> name = {"default.replication.factor"};
  absl::StatusOr<std::map<std::string, std::string>> values = co_await DescribeBroker(brokers.front(), name);
  if (IsRetriable(values.status())) co_return values.status();
  if (int32_t factor = 0; values.ok() && absl::SimpleAtoi((*values)[name.front()], &factor))
    co_return static_cast<int16_t>(factor);
  constexpr size_t kUsualFactor = 3;  // for a client that may not read the brokers' settings
  std::set<BrokerId> known(brokers.begin(), brokers.end());
  if (known.size() < kUsualFactor) {  // a broker that is restarting shows only as a replica
    const MetadataRequest all_topics;
    MetadataResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await any->Call(all_topics, response));
    for (const MetadataResponseTopic& topic : response.topics)
      for (const MetadataResponsePartition& partition : topic.partitions)
        known.insert(partition.replica_nodes.begin(), partition.replica_nodes.end());
  }
  co_return static_cast<int16_t>(std::min(kUsualFactor, known.size()));
}

Admin::Result<std::vector<CreatableTopicResult>> Admin::CreateTopics(std::vector<CreatableTopic> topics,
                                                                     bool only_check) {
  const auto wants_default = [](const CreatableTopic& topic) {
    return topic.replication_factor < 0 && topic.assignments.empty();
  };
  if (std::ranges::any_of(topics, wants_default)) {
    SLIP_CO_ASSIGN_OR_RETURN(const int16_t factor, co_await DefaultReplicationFactor());
    for (CreatableTopic& topic : topics)
      if (wants_default(topic)) topic.replication_factor = factor;
  }
  CreateTopicsRequest request{.topics = std::move(topics), .timeout_ms = timeout_ms_, .validate_only = only_check};
  co_return co_await CreateWithinQuota(std::move(request), &CreateTopicsResponse::topics);
}

Admin::Result<std::vector<CreatePartitionsTopicResult>> Admin::CreatePartitions(
    std::vector<CreatePartitionsTopic> topics, bool only_check) {
  CreatePartitionsRequest request{.topics = std::move(topics), .timeout_ms = timeout_ms_, .validate_only = only_check};
  return CreateWithinQuota(std::move(request), &CreatePartitionsResponse::results);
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
  for (DescribeConfigsResult& topic : results) {
    for (DescribeConfigsResourceResult& setting : topic.configs) {
      setting.value = AsValueOfKafka(setting.name, std::move(setting.value));
      for (DescribeConfigsSynonym& synonym : setting.synonyms)
        if (synonym.value) synonym.value = TrimmedAsKafka(*synonym.value);
    }
  }
  co_return results;
}

Admin::Result<std::vector<AlterConfigsResourceResponse>> Admin::ChangeSettings(SettingChanges changes,
                                                                               bool only_check) {
  std::erase_if(changes, [](const auto& topic) { return topic.second.empty(); });
  std::vector<IncrementalAlterConfigsResource> resources;
  for (const auto& [topic, settings] : changes) resources.push_back({ConfigResourceType::kTopic, topic, settings});
  std::vector<AlterConfigsResourceResponse> results;
  for (std::vector<IncrementalAlterConfigsResource>& some : DivideAmongRequests(std::move(resources))) {
    const IncrementalAlterConfigsRequest request{.resources = std::move(some), .validate_only = only_check};
    IncrementalAlterConfigsResponse response;
    const absl::Status called = co_await CallVia(AnyBroker(), request, response);
    if (absl::IsUnimplemented(called)) co_return co_await ReplaceSettings(std::move(changes), only_check);
    if (!called.ok()) co_return called;
    std::ranges::move(response.responses, std::back_inserter(results));
  }
  co_return results;
}

// The old AlterConfigs resets every setting that it does not name.
Admin::Result<std::vector<AlterConfigsResourceResponse>> Admin::ReplaceSettings(SettingChanges changes,
                                                                                bool only_check) {
  std::vector<std::string> topics;
  for (const auto& [topic, settings] : changes) topics.push_back(topic);
  SLIP_CO_ASSIGN_OR_RETURN(const auto described, co_await DescribeSettings(std::move(topics)));
  std::vector<AlterConfigsResourceResponse> results;
  std::vector<AlterConfigsResource> resources;
  for (const DescribeConfigsResult& topic : described) {
    const std::string& name = topic.resource_name;
    if (topic.error_code == KafkaError::kNone)
      resources.push_back({ConfigResourceType::kTopic, name, OwnSettingsAfter(topic, changes[name])});
    else
      results.push_back({topic.error_code, topic.error_message, ConfigResourceType::kTopic, name});
  }
  for (std::vector<AlterConfigsResource>& some : DivideAmongRequests(std::move(resources))) {
    const AlterConfigsRequest request{.resources = std::move(some), .validate_only = only_check};
    AlterConfigsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await CallVia(AnyBroker(), request, response));
    std::ranges::move(response.responses, std::back_inserter(results));
  }
  co_return results;
}

Admin::Result<std::vector<RefusedPartition>> Admin::Reassign(std::map<TopicPartition, std::vector<BrokerId>> replicas) {
  std::vector<RefusedPartition> refused;
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, brokers] : replicas) partitions.push_back(partition);
  for (const std::vector<TopicPartition>& some : DivideAmongRequests(std::move(partitions))) {
    AlterPartitionReassignmentsRequest request;
    for (const TopicPartition& partition : some) {
      const std::vector<BrokerId>& brokers = replicas.at(partition);
      EntryOf(partition.topic, request.topics)
          .partitions.push_back({partition.partition, brokers.empty() ? std::nullopt : std::optional(brokers)});
    }
    AlterPartitionReassignmentsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await CallController(request, response));
    SLIP_CO_RETURN_IF_ERROR(Refusal("reassigning partitions", response.error_code, response.error_message));
    for (const ReassignableTopicResponse& topic : response.responses)
      for (const ReassignablePartitionResponse& result : topic.partitions)
        if (result.error_code != KafkaError::kNone)
          refused.push_back({{topic.name, result.partition_index}, result.error_code, result.error_message});
  }
  co_return refused;
}

Admin::Result<std::vector<RefusedPartition>> Admin::ElectLeaders(ElectionType type,
                                                                 std::vector<TopicPartition> partitions) {
  std::vector<RefusedPartition> refused;
  for (const std::vector<TopicPartition>& some : DivideAmongRequests(std::move(partitions))) {
    ElectLeadersRequest request;
    request.election_type = type;
    request.topic_partitions.emplace();
    for (const TopicPartition& partition : some)
      EntryOf(partition.topic, *request.topic_partitions, &ElectLeadersTopic::topic)
          .partitions.push_back(partition.partition);
    ElectLeadersResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await CallController(request, response));
    SLIP_CO_RETURN_IF_ERROR(Refusal("electing leaders", response.error_code));
    for (const ElectedTopic& topic : response.replica_election_results)
      for (const ElectedPartition& result : topic.partition_result)
        if (result.error_code != KafkaError::kNone && result.error_code != KafkaError::kElectionNotNeeded)
          refused.push_back({{topic.topic, result.partition_id}, result.error_code, result.error_message});
  }
  co_return refused;
}

Admin::Result<std::vector<RefusedPartition>> Admin::DeleteRecords(BrokerId leader,
                                                                  std::map<TopicPartition, Offset> starts) {
  DeleteRecordsRequest request;
  request.timeout_ms = kDeleteRecordsTimeoutMs;
  for (const auto& [name, start] : starts)
    EntryOf(name.topic, request.topics).partitions.push_back({name.partition, start});
  DeleteRecordsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(brokers_.To(leader), request, response));
  std::vector<RefusedPartition> refused;
  for (const DeleteRecordsTopicResult& topic : response.topics)
    for (const DeleteRecordsPartitionResult& result : topic.partitions)
      if (result.error_code != KafkaError::kNone)
        refused.push_back({{topic.name, result.partition_index}, result.error_code, std::nullopt});
  co_return refused;
}

Admin::Result<std::vector<DescribeAclsResource>> Admin::DescribeAcls(AclResourceType type) {
  const DescribeAclsRequest request{.resource_type_filter = type};
  DescribeAclsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(AnyBroker(), request, response));
  SLIP_CO_RETURN_IF_ERROR(Refusal("reading ACLs", response.error_code, response.error_message));
  co_return std::move(response.resources);
}

Admin::Result<std::vector<absl::Status>> Admin::CreateAcls(std::vector<AclCreation> acls) {
  std::vector<absl::Status> results;
  for (std::vector<AclCreation>& some : DivideAmongRequests(std::move(acls))) {
    const CreateAclsRequest request{.creations = std::move(some)};
    CreateAclsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await CallVia(AnyBroker(), request, response));
    const size_t count = results.size() + request.creations.size();
    for (const AclCreationResult& result : response.results)
      results.push_back(Refusal("creating ACLs", result.error_code, result.error_message));
    results.resize(count, absl::UnavailableError("the CreateAcls response has no result for this ACL"));
  }
  co_return results;
}

asio::awaitable<absl::Status> Admin::DeleteAcls(std::vector<AclCreation> acls) {
  absl::Status result;
  for (std::vector<AclCreation>& some : DivideAmongRequests(std::move(acls))) {
    const DeleteAclsRequest request{.filters = std::move(some)};
    DeleteAclsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await CallVia(AnyBroker(), request, response));
    for (const DeleteAclsFilterResult& filter : response.filter_results) {
      result.Update(Refusal("deleting ACLs", filter.error_code, filter.error_message));
      for (const DeletedAcl& each : filter.matching_acls)
        result.Update(Refusal("deleting ACLs", each.result.error_code, each.result.error_message));
    }
  }
  co_return result;
}

}  // namespace slipstream
