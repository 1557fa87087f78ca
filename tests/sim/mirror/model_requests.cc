// How the broker of a ModelCluster responds, beyond what every model of a broker does.
#include <memory>
#include <span>
#include <utility>

#include "log/base/check.h"
#include "session/wire/messages/create_partitions.h"
#include "session/wire/messages/create_topics.h"
#include "session/wire/messages/heartbeat.h"
#include "session/wire/messages/incremental_alter_configs.h"
#include "session/wire/messages/init_producer_id.h"
#include "session/wire/messages/join_group.h"
#include "session/wire/messages/leave_group.h"
#include "session/wire/messages/produce.h"
#include "session/wire/messages/sync_group.h"
#include "tests/sim/kafka/model_broker.h"
#include "tests/sim/kafka/request_list.h"
#include "tests/sim/mirror/model_cluster.h"
#include "tests/sim/mirror/model_coordinator.h"

namespace slipstream::mirror_sim {
namespace {

using kafka_sim::RequestList;

constexpr size_t kFetchBytesMax = 4000;

using BasicRequests = RequestList<ApiVersionsRequest, MetadataRequest, FetchRequest, ProduceRequest, ListOffsetsRequest,
                                  OffsetForLeaderEpochRequest, InitProducerIdRequest, FindCoordinatorRequest,
                                  ListGroupsRequest, OffsetFetchRequest, OffsetCommitRequest>;
using SettingsRequests = RequestList<DescribeConfigsRequest>;
using TopicRequests = RequestList<CreateTopicsRequest, CreatePartitionsRequest, IncrementalAlterConfigsRequest>;
using MemberRequests = RequestList<JoinGroupRequest, SyncGroupRequest, HeartbeatRequest, LeaveGroupRequest>;

}  // namespace

class ModelCluster::Node final : public kafka_sim::ModelBroker {
 public:
  Node(ModelCluster& cluster, Surroundings around, Age age, Events events)
      : ModelBroker(cluster.state_, kOnlyBroker, {.bytes_max = kFetchBytesMax}),
        cluster_(cluster),
        around_(around),
        age_(age),
        events_(std::move(events)) {}

  asio::awaitable<absl::Status> Handle(RequestHeader header, std::span<std::byte> body, WaitingClient&,
                                       ServerResponse& answer) override {
    const kafka_sim::Pipe& pipe = *around_.network.arrival().pipe;
    std::optional<std::vector<std::byte>> to_member;
    if (cluster_.coordinator_ != nullptr) to_member = co_await cluster_.coordinator_->Answer(header, body);
    const Tier tier = DrawTier();
    if (to_member) {
      answer.frame.bytes = *std::move(to_member);
      co_return absl::OkStatus();
    }

    tier_ = tier;
    if (header.api_key == ApiKey::kFetch)
      if (!co_await AwaitNews(header.version, body, pipe)) co_return absl::CancelledError("the client has left");

    const auto fill = [this](const auto& request, auto& response) { this->Fill(request, response); };
    absl::Status result = BasicRequests::Respond(header, body, answer.frame, fill);
    if (absl::IsUnimplemented(result)) result = SettingsRequests::Respond(header, body, answer.frame, fill);
    if (absl::IsUnimplemented(result)) result = TopicRequests::Respond(header, body, answer.frame, fill);
    SLIP_CHECK(result.ok());  // the model responds to all that a mirror sends
    co_return result;
  }

 private:
  using ModelBroker::Fill;

  enum class Tier { kLocal, kRemote, kRemoteAndWithheld };  // where the records are for a request

  Tier DrawTier() const {
    if (!around_.network.has_faults() || around_.options.withheld.part == 0) return Tier::kLocal;
    return around_.random.Chance(around_.options.withheld) ? Tier::kRemoteAndWithheld : Tier::kRemote;
  }

  // Waits until a fetch has records, or has waited as long as it may. Returns false if its client leaves before.
  asio::awaitable<bool> AwaitNews(int16_t version, ByteSpan body, const kafka_sim::Pipe& pipe) {
    FetchRequest request;
    SLIP_CHECK(DecodeRequestBody(body, version, request).ok());
    const Tier tier = tier_;
    const kafka_sim::Ms step = around_.options.look_for_records_every;
    for (kafka_sim::Ms waited{0}; request.min_bytes > 0 && waited.count() < request.max_wait_ms; waited += step) {
      if (HasNews(request)) break;
      if (pipe.is_closed) co_return false;
      co_await kafka_sim::Sleep(around_.io, step);
      tier_ = tier;  // other requests were handled meanwhile
    }
    co_return true;
  }

  MetadataResponseBroker DescribeSelf() const {
    return {kOnlyBroker, cluster_.endpoint_.host, cluster_.endpoint_.port, {}};
  }
  std::vector<MetadataResponseBroker> ListBrokers() const override { return {DescribeSelf()}; }
  MetadataResponseBroker FindCoordinator() const override { return DescribeSelf(); }

  const ModelLog& LogOf(const TopicPartition& name) const override {
    return cluster_.logs_.at(static_cast<size_t>(cluster_.LogOf(name).value()));
  }

  Offset OffsetAt(const ModelLog& log, Timestamp timestamp) const override {
    if (timestamp == kEarliestLocalTimestamp && tier_ != Tier::kLocal) return log.end();
    return ModelBroker::OffsetAt(log, timestamp);
  }

  void OnCommitted(const std::string& group, const TopicPartition& name) override {
    events_.on_committed(group, cluster_.LogOf(name).value(), cluster_.offsets(group).at(name));
  }

  void Read(const FetchRequest& request, const TopicPartition& name, const FetchPartition& from,
            PartitionData& data) override {
    ModelBroker::Read(request, name, from, data);
    if (tier_ != Tier::kRemoteAndWithheld) return;
    data.records.bytes = {};
    data.aborted_transactions.reset();
  }

  void Fill(const ApiVersionsRequest&, ApiVersionsResponse& response) {
    BasicRequests::Offer(response);
    if (!state().defaults.empty()) SettingsRequests::Offer(response);
    if (cluster_.topics_change_) TopicRequests::Offer(response);
    if (cluster_.coordinator_ != nullptr) MemberRequests::Offer(response);

    if (age_ == Age::kNew) return;
    for (ApiVersion& api : response.api_keys) {
      if (api.api_key == ApiKey::kFetch) api.max_version = 11;
      if (api.api_key == ApiKey::kMetadata) api.max_version = 9;
    }
    if (age_ == Age::kWithoutEpochEnds)
      std::erase_if(response.api_keys,
                    [](const ApiVersion& api) { return api.api_key == ApiKey::kOffsetForLeaderEpoch; });
  }

  void Fill(const OffsetForLeaderEpochRequest& request, OffsetForLeaderEpochResponse& response) {
    for (const OffsetForLeaderTopic& topic : request.topics) {
      for (const OffsetForLeaderPartition& asked : topic.partitions) {
        const std::optional<int32_t> log = cluster_.LogOf({topic.topic, asked.partition});
        SLIP_CHECK(log.has_value());  // a mirror asks only about partitions that it has read
        if (events_.on_end_asked) events_.on_end_asked(*log);
      }
    }
    ModelBroker::Fill(request, response);
  }

  void Fill(const InitProducerIdRequest&, InitProducerIdResponse& response) {
    response.producer_id = next_producer_id_++;
  }

  void Fill(const ProduceRequest& request, ProduceResponse& response) {
    for (const TopicProduceData& topic : request.topic_data) {
      TopicProduceResponse& answer = response.responses.emplace_back();
      answer.name = topic.name;
      answer.topic_id = topic.topic_id;
      for (const PartitionProduceData& data : topic.partition_data) {
        const std::optional<int32_t> index = cluster_.LogOf({state().NameOf(topic.name, topic.topic_id), data.index});
        SLIP_CHECK(index.has_value());  // a mirror writes only to partitions that it has seen
        ModelLog& log = cluster_.logs_.at(static_cast<size_t>(*index));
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

  void Fill(const IncrementalAlterConfigsRequest& request, IncrementalAlterConfigsResponse& response) {
    for (const IncrementalAlterConfigsResource& resource : request.resources) {
      response.responses.push_back({.resource_type = resource.resource_type, .resource_name = resource.resource_name});
      if (request.validate_only) continue;
      ModelSettings& settings = state().topics.at(resource.resource_name).settings;
      for (const IncrementalAlterableConfig& change : resource.configs) {
        if (change.config_operation == ConfigOperation::kDelete)
          settings.erase(change.name);
        else
          settings[change.name] = change.value.value();
      }
    }
  }

  void Fill(const CreateTopicsRequest& request, CreateTopicsResponse& response) {
    for (const CreatableTopic& topic : request.topics) {
      CreatableTopicResult& result = response.topics.emplace_back();
      result.name = topic.name;
      if (state().topics.contains(topic.name)) {
        result.error_code = KafkaError::kTopicAlreadyExists;
        continue;
      }
      ModelSettings own;
      for (const CreatableTopicConfig& setting : topic.configs) own[setting.name] = setting.value.value();
      result.num_partitions = topic.num_partitions;
      result.replication_factor = 1;
      result.configs.emplace();
      for (const auto& [name, inherited] : state().defaults) {
        const bool is_own = own.contains(name);
        result.configs->push_back(
            {.name = name,
             .value = is_own ? own.at(name) : inherited,
             .config_source = static_cast<int8_t>(is_own ? ConfigSource::kTopic : ConfigSource::kDefault)});
      }
      if (request.validate_only) continue;
      cluster_.AddTopic(topic.name, topic.num_partitions, std::move(own));
      result.topic_id = state().topics.at(topic.name).id;
    }
  }

  void Fill(const CreatePartitionsRequest& request, CreatePartitionsResponse& response) {
    for (const CreatePartitionsTopic& grown : request.topics) {
      SLIP_CHECK(grown.count <= cluster_.partitions_max_);
      const bool grows = grown.count > cluster_.PartitionsOf(grown.name);
      response.results.push_back(
          {.name = grown.name, .error_code = grows ? KafkaError::kNone : KafkaError::kInvalidPartitions});
      if (grows && !request.validate_only) cluster_.GrowTopic(grown.name, grown.count);
    }
  }

  ModelCluster& cluster_;
  const Surroundings around_;
  const Age age_;
  const Events events_;
  Tier tier_ = Tier::kLocal;  // of the request that is handled now
  int64_t next_producer_id_ = 1000;
};

std::unique_ptr<RequestHandler> ModelCluster::CreateNode(Surroundings around, Age age, Events events) {
  return std::make_unique<Node>(*this, around, age, std::move(events));
}

}  // namespace slipstream::mirror_sim
