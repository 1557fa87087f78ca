// How the brokers and the controller of a ModelCluster respond.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <deque>
#include <set>
#include <span>
#include <type_traits>
#include <utility>

#include "log/base/status.h"
#include "session/wire/entry_of.h"
#include "session/wire/messages/api_versions.h"
#include "session/wire/messages/describe_acls.h"
#include "session/wire/messages/describe_cluster.h"
#include "session/wire/messages/describe_configs.h"
#include "session/wire/messages/describe_groups.h"
#include "session/wire/messages/envelope.h"
#include "session/wire/messages/find_coordinator.h"
#include "session/wire/messages/init_producer_id.h"
#include "session/wire/messages/list_groups.h"
#include "session/wire/messages/list_offsets.h"
#include "session/wire/messages/list_transactions.h"
#include "session/wire/messages/metadata.h"
#include "session/wire/messages/offset_delete.h"
#include "session/wire/messages/offset_fetch.h"
#include "session/wire/messages/offset_for_leader_epoch.h"
#include "tests/sim/link/model_cluster.h"

namespace slipstream::link_sim {
namespace {

constexpr size_t kLeaderFetchBytes = 1000;  // of a partition, so that a copy takes several responses
constexpr std::pair<const char*, const char*> kTopicDefaults[] = {
    {"cleanup.policy", "delete"},       {"delete.retention.ms", "86400000"},
    {"min.insync.replicas", "1"},       {"retention.bytes", "-1"},
    {"retention.ms", "604800000"},      {"segment.bytes", "1073741824"},
    {"segment.ms", "604800000"},        {"unclean.leader.election.enable", "false"},
    {"remote.storage.enable", "false"}, {"message.timestamp.type", "CreateTime"}};

template <class... Requests>
struct RequestList {
  static std::vector<ApiVersion> Versions() {
    return {ApiVersion{Requests::kApiKey, Requests::kVersionMin, Requests::kVersionMax}...};
  }
  // Calls `visit` with an empty request of this kind. Returns false if the list has none.
  static bool With(ApiKey key, const auto& visit) {
    return ((key == Requests::kApiKey && (visit(Requests()), true)) || ...);
  }
};
// Each node responds to all of them: the brokers pass on what is for the controller.
using ServedRequests =
    RequestList<ApiVersionsRequest, MetadataRequest, DescribeClusterRequest, DescribeAclsRequest, FetchRequest,
                ListOffsetsRequest, OffsetForLeaderEpochRequest, DescribeConfigsRequest, InitProducerIdRequest,
                ListTransactionsRequest, FindCoordinatorRequest, ListGroupsRequest, DescribeGroupsRequest,
                OffsetFetchRequest, OffsetCommitRequest, OffsetDeleteRequest, BrokerRegistrationRequest,
                BrokerHeartbeatRequest, UnregisterBrokerRequest, AllocateProducerIdsRequest, CreateTopicsRequest,
                CreatePartitionsRequest, IncrementalAlterConfigsRequest, AlterPartitionRequest,
                AlterPartitionReassignmentsRequest, ListPartitionReassignmentsRequest, ElectLeadersRequest,
                EnvelopeRequest>;

bool HasNews(const FetchResponse& response) {
  return std::ranges::any_of(response.responses, [](const FetchableTopicResponse& topic) {
    return std::ranges::any_of(topic.partitions, [](const PartitionData& data) {
      return data.error_code != KafkaError::kNone || !data.records.bytes.empty() ||
             data.diverging_epoch.end_offset >= Offset{0};
    });
  });
}

}  // namespace

class ModelCluster::Node final : public RequestHandler {
 public:
  // `id`: -1 for the controller.
  Node(ModelCluster& cluster, BrokerId id) : cluster_(cluster), controller_(cluster.controller_), id_(id) {}

  asio::awaitable<absl::Status> Handle(RequestHeader header, std::span<std::byte> body, WaitingClient&,
                                       ServerResponse& answer) override {
    if (header.api_key == ApiKey::kFetch) SLIP_CO_RETURN_IF_ERROR(co_await AwaitNews(header.version, body));
    co_return Respond(header, body, answer.frame);
  }

 private:
  absl::Status Respond(const RequestHeader& header, ByteSpan body, EncodedFrame& frame) {
    absl::Status result;
    const bool is_served = ServedRequests::With(header.api_key, [&](auto request) {
      typename decltype(request)::Response response;
      result = DecodeRequestBody(body, header.version, request);
      if (!result.ok()) return;
      this->Fill(request, response);
      result = EncodeResponseInto(response, header.version, header.correlation_id, frame);
    });
    if (!is_served || !result.ok())
      cluster_.world_.trace.Report("MODEL", absl::StrCat("it cannot respond to ", ApiKeyName(header.api_key)));
    return is_served ? result : absl::UnimplementedError("");
  }

  asio::awaitable<absl::Status> AwaitNews(int16_t version, ByteSpan body) {
    FetchRequest request;
    SLIP_CO_RETURN_IF_ERROR(DecodeRequestBody(body, version, request));
    const auto end = std::chrono::steady_clock::now() + Ms(request.max_wait_ms);
    while (std::chrono::steady_clock::now() < end && (request.min_bytes > 0 || is_controller())) {
      FetchResponse response;
      Fill(request, response);
      if (HasNews(response)) break;
      co_await cluster_.AwaitRecords(end);
    }
    co_return absl::OkStatus();
  }

  bool is_controller() const { return id_ < BrokerId{0}; }
  bool is_registered() const { return cluster_.brokers_.at(id_).epoch >= 0; }

  BrokerId FindCoordinator() const {
    const PartitionState* const offsets = controller_.Find({kOffsetsTopic, 0});
    return offsets == nullptr ? kNoLeader : offsets->leader;
  }
  KafkaError CheckCoordinates() const {
    return FindCoordinator() == id_ && is_registered() ? KafkaError::kNone : KafkaError::kNotCoordinator;
  }

  KafkaError CheckLeads(const TopicPartition& name, LeaderEpoch epoch) const {
    const PartitionState* const state = controller_.Find(name);
    if (state == nullptr) return KafkaError::kUnknownTopicOrPartition;
    if (!Has(state->replicas, id_) || !is_registered()) return KafkaError::kNotLeaderOrFollower;
    if (epoch >= LeaderEpoch{0} && epoch < state->leader_epoch) return KafkaError::kFencedLeaderEpoch;
    return state->leader == id_ ? KafkaError::kNone : KafkaError::kNotLeaderOrFollower;
  }

  EpochEndOffset EndOfEpoch(const TopicPartition& name, LeaderEpoch epoch) const {
    const ReplicaLog& log = cluster_.LogOf(id_, name);
    return epoch == controller_.Find(name)->leader_epoch ? EpochEndOffset{epoch, log.end()} : log.EndOfEpoch(epoch);
  }

  template <class Request>
  void Fill(const Request& request, typename Request::Response& response) {
    controller_.Handle(request, response);
  }

  void Fill(const ApiVersionsRequest&, ApiVersionsResponse& response) {
    response.api_keys = ServedRequests::Versions();
    response.api_keys.push_back({ApiKey::kAlterReplicaLogDirs, 0, 2});  // by which BrokerRelay knows Kafka's brokers
  }

  // The link's broker passes on what its own client has sent to it.
  void Fill(const EnvelopeRequest& request, EnvelopeResponse& response) {
    ByteCursor cursor(request.request_data);
    const RequestHeader header = DecodeRequestHeader(cursor).value();
    EncodedFrame frame;
    if (Respond(header, ByteSpan(request.request_data).subspan(cursor.position()), frame).ok())
      response.response_data.emplace(frame.bytes.begin() + sizeof(int32_t), frame.bytes.end());
  }

  void Fill(const DescribeAclsRequest&, DescribeAclsResponse& response) {
    response.error_code = KafkaError::kSecurityDisabled;
  }

  void Fill(const DescribeClusterRequest& request, DescribeClusterResponse& response) {
    response.endpoint_type = request.endpoint_type;
    response.cluster_id = cluster_.name_;
    response.controller_id = is_controller() ? BrokerId{0} : id_;
    if (is_controller()) return response.brokers.push_back({BrokerId{0}, cluster_.name_, kPort, {}, false});
    for (const auto& [id, broker] : controller_.brokers())
      if (!broker.fenced || request.include_fenced_brokers)
        response.brokers.push_back({id, broker.listener.host, kPort, broker.rack, broker.fenced});
  }

  void Fill(const MetadataRequest& request, MetadataResponse& response) {
    response.cluster_id = cluster_.name_;
    response.controller_id = id_;
    for (const auto& [id, broker] : controller_.brokers())
      if (!broker.fenced) response.brokers.push_back({id, broker.listener.host, kPort, broker.rack});
    std::vector<MetadataRequestTopic> wanted = request.topics.value_or(std::vector<MetadataRequestTopic>());
    if (!request.topics)
      for (const auto& [name, topic] : controller_.topics()) wanted.push_back({topic.id, name});
    for (const MetadataRequestTopic& asked : wanted) {
      MetadataResponseTopic& described = response.topics.emplace_back();
      described.name = asked.name.value_or(controller_.NameOf(asked.topic_id));
      const auto topic = controller_.topics().find(*described.name);
      if (topic == controller_.topics().end()) {
        described.error_code = KafkaError::kUnknownTopicOrPartition;
        continue;
      }
      described.topic_id = topic->second.id;
      described.is_internal = described.name == kOffsetsTopic;
      for (const PartitionState& state : topic->second.partitions)
        described.partitions.push_back(
            {.error_code = state.leader == kNoLeader ? KafkaError::kLeaderNotAvailable : KafkaError::kNone,
             .partition_index = static_cast<int32_t>(described.partitions.size()),
             .leader_id = state.leader,
             .leader_epoch = state.leader_epoch,
             .replica_nodes = state.replicas,
             .isr_nodes = state.isr});
    }
  }

  // It keeps no fetch sessions, as a leader whose cache is full.
  void Fill(const FetchRequest& request, FetchResponse& response) {
    fetched_.clear();
    for (const FetchTopic& topic : request.topics) {
      response.responses.push_back({topic.topic, topic.topic_id, {}});
      for (const FetchPartition& from : topic.partitions) {
        PartitionData& data = response.responses.back().partitions.emplace_back();
        data.partition_index = from.partition;
        if (is_controller())
          ReadMetadataLog(from.fetch_offset, data);
        else
          Read(request, topic.topic.empty() ? controller_.NameOf(topic.topic_id) : topic.topic, from, data);
      }
    }
  }

  void ReadMetadataLog(Offset from, PartitionData& data) {
    std::vector<std::byte>& bytes = fetched_.emplace_back();
    for (const auto& batch : std::span(controller_.log()).subspan(static_cast<size_t>(from.value)))
      bytes.insert(bytes.end(), batch.begin(), batch.end());
    data.records.bytes = bytes;
    data.high_watermark = Offset{std::ssize(controller_.log())};
  }

  // A leader of the model has all its records below the high watermark.
  void Read(const FetchRequest& request, const std::string& topic, const FetchPartition& from, PartitionData& data) {
    const TopicPartition name{topic, from.partition};
    data.error_code = CheckLeads(name, from.current_leader_epoch);
    if (data.error_code != KafkaError::kNone) return;
    const ReplicaLog& log = cluster_.LogOf(id_, name);
    data.high_watermark = log.end();
    data.last_stable_offset = log.LastStable();
    data.log_start_offset = Offset{0};
    if (from.last_fetched_epoch >= LeaderEpoch{0}) {
      const auto [epoch, end] = EndOfEpoch(name, from.last_fetched_epoch);
      if (epoch != from.last_fetched_epoch || end < from.fetch_offset) data.diverging_epoch = {epoch, end};
    }
    if (data.diverging_epoch.end_offset >= Offset{0}) return;
    if (from.fetch_offset > log.end()) data.error_code = KafkaError::kOffsetOutOfRange;
    std::vector<std::byte>& bytes = fetched_.emplace_back();
    for (const ReplicaLog::Batch& batch : log.batches)
      if (RecordBatchView(batch).next_offset() > from.fetch_offset && bytes.size() < kLeaderFetchBytes)
        bytes.insert(bytes.end(), batch.begin(), batch.end());
    data.records.bytes = bytes;
    const auto& [follower, epoch] = request.replica_state;
    if (follower == kLink && from.fetch_offset == log.end() && !Has(controller_.Find(name)->isr, kLink))
      cluster_.AddToIsr(name, kLink, epoch);
  }

  void Fill(const ListOffsetsRequest& request, ListOffsetsResponse& response) {
    for (const ListOffsetsTopic& topic : request.topics) {
      response.topics.push_back({topic.name, {}});
      for (const ListOffsetsPartition& asked : topic.partitions) {
        const TopicPartition name{topic.name, asked.partition_index};
        ListOffsetsPartitionResponse& result = response.topics.back().partitions.emplace_back();
        result.partition_index = asked.partition_index;
        result.error_code = CheckLeads(name, asked.current_leader_epoch);
        if (result.error_code != KafkaError::kNone) continue;
        const ReplicaLog& log = cluster_.LogOf(id_, name);
        const Offset end = request.isolation_level == 0 ? log.end() : log.LastStable();
        result.offset = asked.timestamp == kLatestTimestamp ? end : Offset{0};
        result.leader_epoch = controller_.Find(name)->leader_epoch;
      }
    }
  }

  void Fill(const OffsetForLeaderEpochRequest& request, OffsetForLeaderEpochResponse& response) {
    for (const OffsetForLeaderTopic& topic : request.topics) {
      response.topics.push_back({topic.topic, {}});
      for (const OffsetForLeaderPartition& asked : topic.partitions) {
        const TopicPartition name{topic.topic, asked.partition};
        const KafkaError error = CheckLeads(name, asked.current_leader_epoch);
        const EpochEndOffset end = error == KafkaError::kNone ? EndOfEpoch(name, asked.leader_epoch) : EpochEndOffset();
        response.topics.back().partitions.push_back({error, asked.partition, end.leader_epoch, end.end_offset});
      }
    }
  }

  void Fill(const DescribeConfigsRequest& request, DescribeConfigsResponse& response) {
    constexpr auto kOwn = static_cast<int8_t>(ConfigSource::kTopic);
    constexpr auto kInherited = static_cast<int8_t>(ConfigSource::kDefault);
    for (const DescribeConfigsResource& resource : request.resources) {
      DescribeConfigsResult& result = response.results.emplace_back();
      result.resource_type = resource.resource_type;
      result.resource_name = resource.resource_name;
      if (resource.resource_type != ConfigResourceType::kTopic) continue;
      const auto topic = controller_.topics().find(resource.resource_name);
      if (topic == controller_.topics().end()) {
        result.error_code = KafkaError::kUnknownTopicOrPartition;
        continue;
      }
      for (const auto& [name, inherited] : kTopicDefaults) {
        if (resource.configuration_keys && std::ranges::count(*resource.configuration_keys, name) == 0) continue;
        DescribeConfigsResourceResult& setting = result.configs.emplace_back();
        if (const auto own = topic->second.settings.find(name); own != topic->second.settings.end())
          setting.synonyms.push_back({name, own->second, kOwn});
        setting.synonyms.push_back({name, inherited, kInherited});
        setting.name = name;
        setting.value = setting.synonyms.front().value;
        setting.config_source = setting.synonyms.front().source;
      }
    }
  }

  void Fill(const InitProducerIdRequest&, InitProducerIdResponse& response) {
    if (is_registered())
      response.producer_id = cluster_.TakeProducerId(id_);
    else
      response.error_code = KafkaError::kCoordinatorLoadInProgress;
  }

  // The model ends a transaction in all its partitions at once.
  void Fill(const ListTransactionsRequest& request, ListTransactionsResponse& response) {
    std::set<int64_t> open;
    for (const auto& [name, log] : cluster_.brokers_.at(id_).logs)
      for (const auto& [producer, first] : log.OpenTransactions()) open.insert(producer);
    for (const int64_t producer : request.producer_id_filters)
      response.transactions.push_back(
          {absl::StrCat("of-", producer), producer, open.contains(producer) ? "Ongoing" : "CompleteCommit"});
  }

  void Fill(const FindCoordinatorRequest& request, FindCoordinatorResponse& response) {
    const BrokerId host = FindCoordinator();
    const KafkaError error = host == kNoLeader ? KafkaError::kCoordinatorNotAvailable : KafkaError::kNone;
    for (const std::string& key : request.coordinator_keys)
      response.coordinators.push_back({key, host, cluster_.EndpointOf(host).host, kPort, error, {}});
  }

  void Fill(const ListGroupsRequest&, ListGroupsResponse& response) {
    if (CheckCoordinates() != KafkaError::kNone) return;
    for (const auto& [id, offsets] : cluster_.groups_) response.groups.push_back({id, "", "Empty", "classic"});
  }

  void Fill(const DescribeGroupsRequest& request, DescribeGroupsResponse& response) {
    for (const std::string& id : request.groups)
      response.groups.push_back({.error_code = CheckCoordinates(), .group_id = id, .group_state = "Empty"});
  }

  void Fill(const OffsetFetchRequest& request, OffsetFetchResponse& response) {
    for (const OffsetFetchGroup& group : request.groups) {
      response.groups.push_back({group.group_id, {}, CheckCoordinates()});
      const auto known = cluster_.groups_.find(group.group_id);
      if (CheckCoordinates() != KafkaError::kNone || known == cluster_.groups_.end()) continue;
      for (const auto& [name, offset] : known->second)
        if (!group.topics || std::ranges::count(*group.topics, name.topic, &OffsetFetchTopic::name) > 0)
          EntryOf(name.topic, response.groups.back().topics)
              .partitions.push_back({name.partition, offset.committed_offset, offset.committed_leader_epoch,
                                     offset.committed_metadata.value_or(""), KafkaError::kNone});
    }
  }

  void Fill(const OffsetCommitRequest& request, OffsetCommitResponse& response) {
    for (const OffsetCommitTopic& topic : request.topics) {
      response.topics.push_back({topic.name, {}});
      for (const OffsetCommitPartition& offset : topic.partitions) {
        const TopicPartition name{topic.name, offset.partition_index};
        const KafkaError error =
            controller_.Find(name) == nullptr ? KafkaError::kUnknownTopicOrPartition : CheckCoordinates();
        if (error == KafkaError::kNone) cluster_.groups_[request.group_id][name] = offset;
        response.topics.back().partitions.push_back({name.partition, error});
      }
    }
  }

  void Fill(const OffsetDeleteRequest& request, OffsetDeleteResponse& response) {
    response.error_code = CheckCoordinates();
    if (response.error_code != KafkaError::kNone) return;
    for (const OffsetDeleteTopic& topic : request.topics)
      for (const OffsetDeletePartition& partition : topic.partitions)
        cluster_.groups_[request.group_id].erase({topic.name, partition.partition_index});
  }

  ModelCluster& cluster_;
  ModelController& controller_;
  const BrokerId id_;
  std::deque<std::vector<std::byte>> fetched_;  // the records of the last response
};

RequestHandler& ModelCluster::AddNode(BrokerId id) { return *nodes_.emplace_back(std::make_unique<Node>(*this, id)); }

}  // namespace slipstream::link_sim
