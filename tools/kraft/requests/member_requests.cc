#include "tools/kraft/requests/member_requests.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <map>
#include <utility>

#include "broker/requests/api_error.h"
#include "broker/requests/configs_handler.h"
#include "log/base/status.h"
#include "session/wire/messages/allocate_producer_ids.h"
#include "session/wire/messages/alter_configs.h"
#include "session/wire/messages/incremental_alter_configs.h"
#include "session/wire/messages/list_groups.h"
#include "session/wire/messages/list_transactions.h"
#include "tools/kraft/controller_connection.h"
#include "tools/kraft/kafka_rules.h"
#include "tools/kraft/member_settings.h"
#include "tools/kraft/requests/client_requests.h"

namespace slipstream {
namespace {

// Of a request that is passed on, and copied for that. The largest that Kafka's tools send has some ten thousand
// partitions.
constexpr size_t kForwardedBytesMax = 16 << 20;
constexpr size_t kCreatedAtOnceMax = 100;  // topics that clients ask for first
// From this metadata.version (4.5-IV0) on, the controller relies on the forwarding broker to check settings of groups.
constexpr int16_t kBrokerChecksGroupsFrom = 34;

// The versions are those of Kafka 4.0: every release since has them.
constexpr ApiVersion kForController[] = {
    {ApiKey::kCreateTopics, 2, 7},
    {ApiKey::kDeleteTopics, 1, 6},
    {ApiKey::kCreateAcls, 1, 3},
    {ApiKey::kDeleteAcls, 1, 3},
    {ApiKey::kAlterConfigs, 0, 2},
    {ApiKey::kCreatePartitions, 0, 3},
    {ApiKey::kElectLeaders, 0, 2},
    {ApiKey::kIncrementalAlterConfigs, 0, 1},
    {ApiKey::kAlterPartitionReassignments, 0, 0},
    {ApiKey::kListPartitionReassignments, 0, 0},
    {ApiKey::kAlterClientQuotas, 0, 1},
    {ApiKey::kAlterUserScramCredentials, 0, 0},
    {ApiKey::kDescribeQuorum, 0, 2},
    {ApiKey::kUpdateFeatures, 0, 2},
    {ApiKey::kAddRaftVoter, 0, 0},
    {ApiKey::kRemoveRaftVoter, 0, 0},
    {ApiKey::kUnregisterBroker, 0, 0},
};

// A client may still take this broker for a transaction's coordinator (`leader_transfers`). It looks again once it
// hears NOT_COORDINATOR from another broker, or loses the connection.
constexpr ApiVersion kForTransactionCoordinators[] = {
    {ApiKey::kAddPartitionsToTxn, 0, 5}, {ApiKey::kAddOffsetsToTxn, 0, 4},      {ApiKey::kEndTxn, 0, 5},
    {ApiKey::kTxnOffsetCommit, 0, 5},    {ApiKey::kDescribeTransactions, 0, 0},
};

// Every broker of Kafka knows these of the whole cluster, and this one does not.
constexpr ApiVersion kForAnyBroker[] = {
    {ApiKey::kDescribeClientQuotas, 0, 1},
    {ApiKey::kDescribeUserScramCredentials, 0, 0},
    {ApiKey::kListConfigResources, 0, 0},
};

// These cannot be forwarded, so the broker closes the connection and the client retries elsewhere. Brokers give each
// client its own tokens. The heartbeats come while this broker is still named as a group's coordinator: a client gives
// up for good if ApiVersions lacks them.
constexpr ApiVersion kOnlyForKafka[] = {
    {ApiKey::kConsumerGroupHeartbeat, 0, 1},  {ApiKey::kShareGroupHeartbeat, 1, 1},
    {ApiKey::kStreamsGroupHeartbeat, 0, 0},   {ApiKey::kCreateDelegationToken, 1, 3},
    {ApiKey::kRenewDelegationToken, 1, 2},    {ApiKey::kExpireDelegationToken, 1, 2},
    {ApiKey::kDescribeDelegationToken, 1, 3},
};

constexpr ApiVersion kDescribeTopicPartitions{ApiKey::kDescribeTopicPartitions, 0, 0};

// Returns whether another broker may be asked for the client. It takes the client for this broker, which may do more.
bool MayAskOthers(ApiKey api, const ClientRights& rights) {
  switch (api) {
    case ApiKey::kDescribeClientQuotas: return rights.MayInCluster(RightFor(ApiKey::kDescribeClientQuotas));
    case ApiKey::kDescribeUserScramCredentials:
      return rights.MayInCluster(RightFor(ApiKey::kDescribeUserScramCredentials));
    case ApiKey::kListConfigResources: return rights.MayInCluster(RightFor(ApiKey::kListConfigResources));
    default: return !rights.are_limited();
  }
}

absl::Status CheckSize(const ClientRequest& from) {
  if (from.body.size() <= kForwardedBytesMax) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(ApiKeyName(from.header.api_key), " request has ", from.body.size(),
                                                   " bytes, but this broker forwards at most ", kForwardedBytesMax,
                                                   " bytes"));
}

absl::Status OnlyKafkaResponds(ApiKey api) {
  return absl::UnavailableError(absl::StrCat(
      ApiKeyName(api), ": only Kafka's brokers serve this request, so the client has to find another broker"));
}

bool GivesValue(const AlterableConfig& change) { return change.value.has_value(); }
bool GivesValue(const IncrementalAlterableConfig& change) {
  return change.config_operation == ConfigOperation::kSet || change.config_operation == ConfigOperation::kAppend;
}

// The controller would store any setting of this broker, and the operator would rely on it.
template <class Resource>
ApiError CheckOwnSettings(const Resource& resource) {
  for (const auto& change : resource.configs) {
    if (!GivesValue(change) || !IsRefusedForThisBroker(change.name)) continue;
    return {KafkaError::kInvalidConfig,
            absl::StrCat("broker ", resource.resource_name, " is Slipstream, which does not enforce ", change.name)};
  }
  return {};
}

// Copies the errors that a Kafka broker has found in settings. It checks them before the controller checks permissions.
// A missing permission is this broker's and not the client's, so it does not count.
void CopyErrorsOfSettings(const std::vector<AlterConfigsResourceResponse>& checked,
                          std::vector<AlterConfigsResourceResponse>& responses) {
  std::map<std::pair<ConfigResourceType, std::string>, const AlterConfigsResourceResponse*> errors;
  for (const AlterConfigsResourceResponse& each : checked) {
    const bool is_valid = each.error_code == KafkaError::kNone ||
                          each.error_code == KafkaError::kClusterAuthorizationFailed ||
                          each.error_code == KafkaError::kGroupAuthorizationFailed;
    if (!is_valid) errors[{each.resource_type, each.resource_name}] = &each;
  }

  for (AlterConfigsResourceResponse& response : responses) {
    const auto found = errors.find({response.resource_type, response.resource_name});
    if (found != errors.end()) response = *found->second;
  }
}

}  // namespace

template <class Request>
asio::awaitable<absl::StatusOr<bool>> MemberRequests::RefusesSettings(ClientRequest& from) {
  // The controller refuses a client without the right, and checks settings of topics.
  const bool checks_brokers = from.rights.MayInCluster(RightFor(Request::kApiKey).operation);
  const bool checks_groups = image_.rules().FeatureLevel(kMetadataVersion) >= kBrokerChecksGroupsFrom;
  if (!checks_brokers && !checks_groups) co_return false;

  SLIP_CO_RETURN_IF_ERROR(CheckSize(from));
  Request request, for_kafka;
  SLIP_CO_RETURN_IF_ERROR(from.Decode(request));
  typename Request::Response response, checked;
  for (const auto& resource : request.resources) {
    AlterConfigsResourceResponse& answer = response.responses.emplace_back(ResponseTo(resource));
    if (checks_groups && resource.resource_type == ConfigResourceType::kGroup) {
      if (from.rights.May(AclOperation::kAlterConfigs, AclResourceType::kGroup, resource.resource_name))
        for_kafka.resources.push_back(resource);
      else
        answer.error_code = KafkaError::kGroupAuthorizationFailed;
    } else if (checks_brokers && resource.resource_type == ConfigResourceType::kBroker) {
      if (resource.resource_name == OwnName())
        SetError(answer, CheckOwnSettings(resource));
      else if (resource.resource_name.empty())
        for_kafka.resources.push_back(resource);
      else
        SetError(answer, KafkaError::kInvalidRequest, absl::StrCat("this is broker ", OwnName()));
    }
  }

  if (!for_kafka.resources.empty()) {
    for_kafka.validate_only = true;
    SLIP_CO_RETURN_IF_ERROR(co_await relay_.Call(for_kafka, checked));
    CopyErrorsOfSettings(checked.responses, response.responses);
  }

  const auto is_refused = [](const AlterConfigsResourceResponse& answer) {
    return answer.error_code != KafkaError::kNone;
  };
  if (std::ranges::none_of(response.responses, is_refused)) co_return false;
  for (AlterConfigsResourceResponse& answer : response.responses)
    if (!is_refused(answer))
      SetError(answer, KafkaError::kInvalidRequest,
               "nothing was changed: other settings in the same request are wrong");
  SLIP_CO_RETURN_IF_ERROR(from.Respond(response));
  co_return true;
}

asio::awaitable<void> MemberRequests::HandleFindCoordinator(const FindCoordinatorRequest& request,
                                                            FindCoordinatorResponse& response,
                                                            const ClientRequest& from) {
  FindCoordinators(image_, config_.broker, from.client.identity().listener, from.rights, request, from.header.version,
                   response);
  // Not for a client that may not know the coordinator: the other broker would take it for this broker.
  const bool is_allowed = response.error_code == KafkaError::kCoordinatorNotAvailable ||
                          std::ranges::find(response.coordinators, KafkaError::kCoordinatorNotAvailable,
                                            &Coordinator::error_code) != response.coordinators.end();
  if (is_allowed && FindCoordinatorTopic(image_, CoordinatorType{request.key_type}) == nullptr) {
    EncodedFrame ignored;  // the client asks again, and gets the coordinator's address for its listener then
    (void)co_await relay_.Forward(from.header, from.body, ignored);
  }
}

asio::awaitable<void> MemberRequests::HandleInitProducerId(const ClientRights& rights,
                                                           const InitProducerIdRequest& request,
                                                           InitProducerIdResponse& response) {
  if (request.transactional_id) {
    response.error_code = KafkaError::kNotCoordinator;
    co_return;
  }
  if (!MayGetProducerId(rights)) {
    response.error_code = KafkaError::kClusterAuthorizationFailed;
    co_return;
  }
  while (next_producer_id_ >= producer_ids_end_) {
    ControllerConnection controller(io_, config_.controllers, config_.controller_client, catalog_.cluster_id());
    AllocateProducerIdsResponse block;
    const AllocateProducerIdsRequest next{.broker_id = config_.broker, .broker_epoch = epoch_};
    const absl::Status allocated = co_await controller.Call(next, block);
    if (!allocated.ok() || block.error_code != KafkaError::kNone) {
      response.error_code = KafkaError::kCoordinatorLoadInProgress;  // clients try again
      co_return;
    }
    next_producer_id_ = block.producer_id_start;
    producer_ids_end_ = block.producer_id_start + block.producer_id_len;
  }
  response.producer_id = next_producer_id_++;
}

asio::awaitable<absl::StatusOr<bool>> MemberRequests::RelayInitProducerId(ClientRequest& from) {
  InitProducerIdRequest request;
  SLIP_CO_RETURN_IF_ERROR(CheckSize(from));
  SLIP_CO_RETURN_IF_ERROR(from.Decode(request));
  if (request.transactional_id || !MayGetProducerId(from.rights)) co_return false;
  SLIP_CO_RETURN_IF_ERROR(co_await relay_.Forward(from.header, from.body, from.response.frame));
  co_return true;
}

void MemberRequests::CreateMissing(const MetadataRequest& request, const ClientIdentity& client,
                                   MetadataResponse& response) {
  if (!config_.auto_create_topics || !request.allow_auto_topic_creation || !request.topics) return;
  const ClientRights rights(authorizer_, client);
  CreateTopicsRequest create;
  for (MetadataResponseTopic& topic : response.topics) {
    if (topic.error_code != KafkaError::kUnknownTopicOrPartition || !topic.name) continue;
    // Brokers create internal topics with settings of their own, once a client looks for a coordinator.
    if (IsInternalTopic(*topic.name) || !ValidateTopicName(*topic.name).ok()) continue;
    if (!rights.May(RightFor(ApiKey::kCreateTopics), *topic.name)) {
      topic.error_code = KafkaError::kTopicAuthorizationFailed;
      continue;
    }
    if (being_created_.size() >= kCreatedAtOnceMax || !being_created_.insert(*topic.name).second) continue;
    create.topics.push_back({.name = *topic.name,
                             .num_partitions = config_.num_partitions,
                             .replication_factor = static_cast<int16_t>(config_.default_replication_factor)});
  }
  // Beside the response: the client asks again until the topic is there, as with Kafka.
  if (!create.topics.empty()) asio::co_spawn(io_, Create(std::move(create), client), RethrowException{});
}

asio::awaitable<void> MemberRequests::Create(CreateTopicsRequest request, ClientIdentity client) {
  CreateTopicsResponse response;
  // If this fails, the client's next request tries again. The controller checks what the client may do.
  (void)co_await controller_.Call(request, client, catalog_.cluster_id(), response);
  for (const CreatableTopic& topic : request.topics) being_created_.erase(topic.name);
}

void MemberRequests::HandleDescribeAcls(const DescribeAclsRequest& request, DescribeAclsResponse& response) const {
  if (authorizer_ == nullptr) {
    response.error_code = KafkaError::kSecurityDisabled;
    response.error_message = "authorizer.class.name is not set for this broker";
  } else {
    response.resources = image_.acls().Find(request);
  }
}

void MemberRequests::HandleDescribeConfigs(const DescribeConfigsRequest& request,
                                           DescribeConfigsResponse& response) const {
  TopicSettings settings;  // of one topic at a time
  const auto find = [&](const std::string& topic) {
    settings = image_.SettingsOf(topic);
    return image_.FindTopic(topic) == nullptr ? nullptr : &settings;
  };
  slipstream::HandleDescribeConfigs(request, FileDefaultsOfTopics(config_, image_.rules()), find, response);
  MarkInheritedSettings(image_, response);
  DescribeBrokerSettings(config_, image_.rules(), request, response);
}

asio::awaitable<absl::Status> MemberRequests::DescribeConfigsAsLink(const DescribeConfigsRequest& request,
                                                                    DescribeConfigsResponse& response) {
  const auto is_no_topic = [](const auto& each) { return each.resource_type != ConfigResourceType::kTopic; };
  HandleDescribeConfigs(request, response);
  DescribeConfigsRequest of_topics = request;
  std::erase_if(of_topics.resources, is_no_topic);
  if (of_topics.resources.empty()) co_return absl::OkStatus();
  DescribeConfigsResponse of_kafka;
  SLIP_CO_RETURN_IF_ERROR(co_await relay_.Call(of_topics, of_kafka));
  std::map<std::string, DescribeConfigsResult*> by_name;
  for (DescribeConfigsResult& result : of_kafka.results) by_name[result.resource_name] = &result;
  for (DescribeConfigsResult& result : response.results)
    if (!is_no_topic(result) && by_name.contains(result.resource_name)) result = *by_name.at(result.resource_name);
  co_return absl::OkStatus();
}

void MemberRequests::AddTo(RequestTable& requests) {
  // What the cluster's metadata tells.
  requests.Serve<MetadataRequest>([this](const auto& request, auto& response, const ClientRequest& from) {
    const ClientIdentity& client = from.client.identity();
    response.cluster_id = catalog_.cluster_id();
    DescribeCluster(image_, config_.broker, client.listener, from.rights, request, from.header.version, response);
    CreateMissing(request, client, response);
  });
  requests.Serve<DescribeClusterRequest>([this](const auto& request, auto& response, const ClientRequest& from) {
    response.cluster_id = catalog_.cluster_id();
    DescribeCluster(image_, config_.broker, from.client.identity().listener, request, response);
  });
  requests.Serve<FindCoordinatorRequest>([this](const auto& request, auto& response, const ClientRequest& from) {
    return HandleFindCoordinator(request, response, from);
  });
  requests.Serve<DescribeConfigsRequest>(
      [this](const auto& request, auto& response) { HandleDescribeConfigs(request, response); });
  if (config_.is_link)
    requests.Serve<DescribeConfigsRequest>(
        [this](const auto& request, auto& response) { return DescribeConfigsAsLink(request, response); });
  requests.Serve<DescribeAclsRequest>(
      [this](const auto& request, auto& response) { HandleDescribeAcls(request, response); });

  // What each broker knows of itself. Clients put the lists of all brokers together.
  requests.Serve<ListGroupsRequest>([](const auto&, auto&) {});
  requests.Serve<ListTransactionsRequest>([](const auto&, auto&) {});

  requests.Serve<InitProducerIdRequest>([this](const auto& request, auto& response, const ClientRequest& from) {
    return HandleInitProducerId(from.rights, request, response);
  });
  if (config_.is_link)
    requests.Precede(ApiKey::kInitProducerId, [this](ClientRequest& from) { return RelayInitProducerId(from); });
  requests.Serve<ShareFetchRequest>([this](const auto& request, auto& response, const ClientRequest& from) {
    return share_.Handle(request, from.rights, response);
  });
  requests.Serve<ShareAcknowledgeRequest>(
      [](const auto& request, auto& response) { ShareRequests::Handle(request, response); });

  const auto ask_controller = [this](ClientRequest& from) -> asio::awaitable<absl::Status> {
    SLIP_CO_RETURN_IF_ERROR(CheckSize(from));
    co_return co_await controller_.Forward(from.header, from.body, from.client.identity(), catalog_.cluster_id(),
                                           from.response.frame);
  };
  for (const ApiVersion& api : kForController) requests.Serve(api, ask_controller);
  requests.Precede(ApiKey::kAlterConfigs,
                   [this](ClientRequest& from) { return RefusesSettings<AlterConfigsRequest>(from); });
  requests.Precede(ApiKey::kIncrementalAlterConfigs,
                   [this](ClientRequest& from) { return RefusesSettings<IncrementalAlterConfigsRequest>(from); });
  const auto ask_any_broker = [this](ClientRequest& from) -> asio::awaitable<absl::Status> {
    SLIP_CO_RETURN_IF_ERROR(CheckSize(from));
    if (!MayAskOthers(from.header.api_key, from.rights)) co_return OnlyKafkaResponds(from.header.api_key);
    co_return co_await relay_.Forward(from.header, from.body, from.response.frame);
  };
  for (const ApiVersion& api : kForTransactionCoordinators) requests.Serve(api, ask_any_broker);
  for (const ApiVersion& api : kForAnyBroker) requests.Serve(api, ask_any_broker);
  if (authorizer_ == nullptr) requests.Serve(kDescribeTopicPartitions, ask_any_broker);  // others use Metadata instead
  for (const ApiVersion& api : kOnlyForKafka)
    requests.Serve(api, [](ClientRequest& from) -> asio::awaitable<absl::Status> {
      co_return OnlyKafkaResponds(from.header.api_key);
    });
}

}  // namespace slipstream
