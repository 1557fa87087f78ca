#include "tests/sim/mirror/model_cluster.h"

#include <algorithm>
#include <chrono>

#include "log/base/check.h"
#include "session/wire/entry_of.h"
#include "session/wire/messages/heartbeat.h"
#include "session/wire/messages/join_group.h"
#include "session/wire/messages/leave_group.h"
#include "session/wire/messages/sync_group.h"
#include "tests/sim/mirror/model_coordinator.h"

namespace slipstream::mirror_sim {
namespace {

constexpr BrokerId kBroker{1};
constexpr size_t kFetchBytesMax = 4000;  // so that a copy takes several responses

template <class... Requests>
void Offer(ApiVersionsResponse& response) {
  (response.api_keys.push_back({Requests::kApiKey, Requests::kVersionMin, Requests::kVersionMax}), ...);
}

}  // namespace

ModelCluster::ModelCluster(Surroundings around, std::string name, Age age, Events events)
    : around_(around),
      host_(around.network.AddHost()),
      name_(std::move(name)),
      endpoint_{name_, kafka_sim::kPort},
      age_(age),
      events_(std::move(events)),
      logs_(static_cast<size_t>(around.options.partitions)),
      partitions_max_(around.options.partitions) {
  if (around.options.has_tombstones()) defaults_ = {{"cleanup.policy", "compact"}, {"delete.retention.ms", "0"}};
  AddTopic(kTopic, partitions_max_, {});
  host_.Listen(name_, *this);
}

asio::awaitable<absl::Status> ModelCluster::Handle(RequestHeader header, std::span<std::byte> body, WaitingClient&,
                                                   ServerResponse& response) {
  const kafka_sim::Pipe& pipe = *around_.network.arrival().pipe;
  const MirrorOptions& options = around_.options;
  std::optional<std::vector<std::byte>> frame;
  if (coordinator_ != nullptr) frame = co_await coordinator_->Answer(header, body);

  Tier tier = Tier::kLocal;
  if (around_.network.has_faults() && options.withheld.part > 0)
    tier = around_.random.Chance(options.withheld) ? Tier::kRemoteAndWithheld : Tier::kRemote;
  for (kafka_sim::Ms waited{0}; !frame; waited += options.look_for_records_every) {
    tier_ = tier;
    frame = Answer(header, body, waited);
    if (frame) break;
    if (pipe.is_closed) co_return absl::CancelledError("the client has left");
    co_await kafka_sim::Sleep(around_.io, options.look_for_records_every);
  }
  response.frame.bytes = *std::move(frame);
  co_return absl::OkStatus();
}

template <class Request>
std::vector<std::byte> ModelCluster::AnswerTo(const RequestHeader& header, ByteSpan body) {
  Request request;
  SLIP_CHECK(DecodeRequestBody(body, header.version, request).ok());
  typename Request::Response response;
  Fill(request, response);
  return Join(EncodeResponse(response, header.version, header.correlation_id));
}

std::optional<std::vector<std::byte>> ModelCluster::Answer(const RequestHeader& header, ByteSpan body,
                                                           kafka_sim::Ms waited) {
  switch (header.api_key) {
    case ApiKey::kApiVersions: return AnswerTo<ApiVersionsRequest>(header, body);
    case ApiKey::kMetadata: return AnswerTo<MetadataRequest>(header, body);
    case ApiKey::kDescribeConfigs: return AnswerTo<DescribeConfigsRequest>(header, body);
    case ApiKey::kIncrementalAlterConfigs: return AnswerTo<IncrementalAlterConfigsRequest>(header, body);
    case ApiKey::kCreateTopics: return AnswerTo<CreateTopicsRequest>(header, body);
    case ApiKey::kCreatePartitions: return AnswerTo<CreatePartitionsRequest>(header, body);
    case ApiKey::kProduce: return AnswerTo<ProduceRequest>(header, body);
    case ApiKey::kListOffsets: return AnswerTo<ListOffsetsRequest>(header, body);
    case ApiKey::kOffsetForLeaderEpoch: return AnswerTo<OffsetForLeaderEpochRequest>(header, body);
    case ApiKey::kInitProducerId: return AnswerTo<InitProducerIdRequest>(header, body);
    case ApiKey::kFindCoordinator: return AnswerTo<FindCoordinatorRequest>(header, body);
    case ApiKey::kListGroups: return AnswerTo<ListGroupsRequest>(header, body);
    case ApiKey::kOffsetFetch: return AnswerTo<OffsetFetchRequest>(header, body);
    case ApiKey::kOffsetCommit: return AnswerTo<OffsetCommitRequest>(header, body);
    case ApiKey::kFetch: break;
    default: SLIP_CHECK(false);  // the model lacks a request that the mirror sends
  }
  FetchRequest request;
  SLIP_CHECK(DecodeRequestBody(body, header.version, request).ok());
  FetchResponse response;
  fetched_.clear();
  Fill(request, response);
  const bool has_something = std::ranges::any_of(response.responses, [](const FetchableTopicResponse& topic) {
    return std::ranges::any_of(topic.partitions, [](const PartitionData& partition) {
      return partition.error_code != KafkaError::kNone || !partition.records.bytes.empty();
    });
  });
  if (!has_something && request.min_bytes > 0 && waited.count() < request.max_wait_ms) return std::nullopt;
  return Join(EncodeResponse(response, header.version, header.correlation_id));
}

void ModelCluster::Fill(const ApiVersionsRequest&, ApiVersionsResponse& response) {
  Offer<ApiVersionsRequest, MetadataRequest, FetchRequest, ProduceRequest, ListOffsetsRequest,
        OffsetForLeaderEpochRequest, InitProducerIdRequest, FindCoordinatorRequest, ListGroupsRequest,
        OffsetFetchRequest, OffsetCommitRequest>(response);
  if (!defaults_.empty()) Offer<DescribeConfigsRequest>(response);
  if (topics_change_) Offer<CreateTopicsRequest, CreatePartitionsRequest, IncrementalAlterConfigsRequest>(response);
  if (coordinator_ != nullptr) Offer<JoinGroupRequest, SyncGroupRequest, HeartbeatRequest, LeaveGroupRequest>(response);
  if (age_ == Age::kNew) return;
  for (ApiVersion& api : response.api_keys) {
    if (api.api_key == ApiKey::kFetch) api.max_version = 11;
    if (api.api_key == ApiKey::kMetadata) api.max_version = 9;
  }
  if (age_ == Age::kWithoutEpochEnds)
    std::erase_if(response.api_keys,
                  [](const ApiVersion& api) { return api.api_key == ApiKey::kOffsetForLeaderEpoch; });
}

void ModelCluster::Fill(const MetadataRequest& request, MetadataResponse& response) {
  response.brokers = {{.node_id = kBroker, .host = endpoint_.host, .port = endpoint_.port}};
  response.cluster_id = name_;
  response.controller_id = kBroker;
  std::vector<std::string> names;
  if (request.topics) {
    for (const MetadataRequestTopic& asked : *request.topics)
      names.push_back(NameOf(asked.name.value_or(""), asked.topic_id));
  } else {
    for (const auto& [name, topic] : topics_) names.push_back(name);
  }
  for (const std::string& name : names) {
    MetadataResponseTopic& listed = response.topics.emplace_back();
    listed.name = name;
    const auto topic = topics_.find(name);
    if (topic == topics_.end()) {
      listed.error_code = KafkaError::kUnknownTopicOrPartition;
      continue;
    }
    listed.topic_id = topic->second.id;
    for (int32_t index = 0; index < topic->second.partitions; ++index)
      listed.partitions.push_back({.partition_index = index,
                                   .leader_id = kBroker,
                                   .leader_epoch = FindLog(name, index)->leader_epoch(),
                                   .replica_nodes = {kBroker},
                                   .isr_nodes = {kBroker}});
  }
}

// It keeps no fetch sessions, as a leader whose cache is full, so each fetch names all partitions.
void ModelCluster::Fill(const FetchRequest& request, FetchResponse& response) {
  for (const FetchTopic& topic : request.topics) {
    FetchableTopicResponse& answer = response.responses.emplace_back();
    answer.topic = topic.topic;
    answer.topic_id = topic.topic_id;
    const std::string name = NameOf(topic.topic, topic.topic_id);
    for (const FetchPartition& partition : topic.partitions) {
      PartitionData& data = answer.partitions.emplace_back();
      data.partition_index = partition.partition;
      const ModelLog* const found = FindLog(name, partition.partition);
      if (found == nullptr) {
        data.error_code = KafkaError::kUnknownTopicOrPartition;
        continue;
      }
      const ModelLog& log = *found;
      const size_t bytes_max = std::min<size_t>(kFetchBytesMax, static_cast<size_t>(partition.partition_max_bytes));
      const bool committed_only = request.isolation_level != 0;
      if (partition.current_leader_epoch >= LeaderEpoch{0} && partition.current_leader_epoch < log.leader_epoch()) {
        data.error_code = KafkaError::kFencedLeaderEpoch;
        continue;
      }
      const auto [epoch, epoch_end] = log.EndOfEpoch(partition.last_fetched_epoch);
      if (partition.last_fetched_epoch >= LeaderEpoch{0} &&
          (epoch != partition.last_fetched_epoch || epoch_end < partition.fetch_offset)) {
        data.diverging_epoch = {epoch, epoch_end};
        continue;
      }
      log.Read(partition.fetch_offset, bytes_max, committed_only, fetched_.emplace_back(), data);
      if (tier_ != Tier::kRemoteAndWithheld) continue;
      data.records.bytes = {};
      data.aborted_transactions.reset();
    }
  }
}

void ModelCluster::Fill(const ProduceRequest& request, ProduceResponse& response) {
  for (const TopicProduceData& topic : request.topic_data) {
    TopicProduceResponse& answer = response.responses.emplace_back();
    answer.name = topic.name;
    answer.topic_id = topic.topic_id;
    for (const PartitionProduceData& data : topic.partition_data) {
      const std::optional<int32_t> index = LogOf({NameOf(topic.name, topic.topic_id), data.index});
      SLIP_CHECK(index.has_value());  // a mirror writes only to partitions that it has seen
      ModelLog& log = logs_.at(static_cast<size_t>(*index));
      const ModelLog::Appended appended = log.Produce(data.records.bytes);
      events_.on_produced(*index, data.records.bytes, appended);
      answer.partition_responses.push_back({.index = data.index,
                                            .error_code = appended.error,
                                            .base_offset = appended.base_offset,
                                            .log_append_time_ms = appended.append_time,
                                            .log_start_offset = log.start()});
    }
  }
}

void ModelCluster::Fill(const ListOffsetsRequest& request, ListOffsetsResponse& response) {
  for (const ListOffsetsTopic& topic : request.topics) {
    ListOffsetsTopicResponse& answer = response.topics.emplace_back();
    answer.name = topic.name;
    for (const ListOffsetsPartition& asked : topic.partitions) {
      const ModelLog* const found = FindLog(topic.name, asked.partition_index);
      if (found == nullptr) {
        answer.partitions.push_back(
            {.partition_index = asked.partition_index, .error_code = KafkaError::kUnknownTopicOrPartition});
        continue;
      }
      const ModelLog& log = *found;
      const Offset local_start = tier_ == Tier::kLocal ? log.start() : log.end();
      const Offset offset = asked.timestamp == kEarliestTimestamp        ? log.start()
                            : asked.timestamp == kEarliestLocalTimestamp ? local_start
                            : asked.timestamp == kLatestTimestamp
                                ? (request.isolation_level != 0 ? log.last_stable() : log.end())
                                : log.OffsetAt(asked.timestamp).value_or(Offset{-1});
      answer.partitions.push_back(
          {.partition_index = asked.partition_index, .offset = offset, .leader_epoch = log.leader_epoch()});
    }
  }
}

void ModelCluster::Fill(const OffsetForLeaderEpochRequest& request, OffsetForLeaderEpochResponse& response) {
  for (const OffsetForLeaderTopic& topic : request.topics) {
    OffsetForLeaderTopicResult& answer = response.topics.emplace_back();
    answer.topic = topic.topic;
    for (const OffsetForLeaderPartition& asked : topic.partitions) {
      const ModelLog* const log = FindLog(topic.topic, asked.partition);
      SLIP_CHECK(log != nullptr);  // a mirror asks only about partitions that it has read
      if (events_.on_end_asked) events_.on_end_asked(LogOf({topic.topic, asked.partition}).value());
      const auto [epoch, end] = log->EndOfEpoch(asked.leader_epoch);
      answer.partitions.push_back({.partition = asked.partition, .leader_epoch = epoch, .end_offset = end});
    }
  }
}

void ModelCluster::Fill(const InitProducerIdRequest&, InitProducerIdResponse& response) {
  response.producer_id = next_producer_id_++;
}

void ModelCluster::Fill(const FindCoordinatorRequest& request, FindCoordinatorResponse& response) {
  for (const std::string& key : request.coordinator_keys)
    response.coordinators.push_back({.key = key, .node_id = kBroker, .host = endpoint_.host, .port = endpoint_.port});
}

void ModelCluster::Fill(const ListGroupsRequest&, ListGroupsResponse& response) {
  for (const auto& [id, offsets] : groups_)
    response.groups.push_back({.group_id = id, .group_state = groups_with_members_.contains(id) ? "Stable" : ""});
}

void ModelCluster::Fill(const OffsetFetchRequest& request, OffsetFetchResponse& response) {
  for (const OffsetFetchGroup& group : request.groups) {
    FetchedOffsetsOfGroup& answer = response.groups.emplace_back();
    answer.group_id = group.group_id;
    const auto known = groups_.find(group.group_id);
    if (known == groups_.end()) continue;
    for (const auto& [log, committed] : known->second) {
      const TopicPartition name = NameOf(log);
      if (group.topics && std::ranges::count(*group.topics, name.topic, &OffsetFetchTopic::name) == 0) continue;
      EntryOf(name.topic, answer.topics)
          .partitions.push_back({.partition_index = name.partition,
                                 .committed_offset = committed.offset,
                                 .committed_leader_epoch = committed.leader_epoch,
                                 .metadata = committed.metadata});
    }
  }
}

void ModelCluster::Fill(const OffsetCommitRequest& request, OffsetCommitResponse& response) {
  for (const OffsetCommitTopic& topic : request.topics) {
    CommittedOffsetsOfTopic& answer = response.topics.emplace_back();
    answer.name = topic.name;
    for (const OffsetCommitPartition& partition : topic.partitions) {
      const std::optional<int32_t> log = LogOf({topic.name, partition.partition_index});
      KafkaError error = log ? KafkaError::kNone : KafkaError::kUnknownTopicOrPartition;
      if (groups_with_members_.contains(request.group_id)) error = KafkaError::kUnknownMemberId;
      answer.partitions.push_back({.partition_index = partition.partition_index, .error_code = error});
      if (error != KafkaError::kNone) continue;
      GroupOffset& offset = groups_[request.group_id][*log];
      offset = {partition.committed_offset, partition.committed_metadata.value_or("")};
      events_.on_committed(request.group_id, *log, offset);
    }
  }
}

}  // namespace slipstream::mirror_sim
