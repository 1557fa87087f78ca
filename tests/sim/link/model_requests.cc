// How the brokers and the controller of a ModelCluster respond, beyond what every model of a broker does.
#include <absl/strings/str_cat.h>

#include <map>
#include <set>
#include <span>
#include <utility>

#include "log/base/status.h"
#include "log/producer_state.h"
#include "log/record/record_batch_writer.h"
#include "session/wire/messages/describe_acls.h"
#include "session/wire/messages/describe_cluster.h"
#include "session/wire/messages/describe_groups.h"
#include "session/wire/messages/describe_producers.h"
#include "session/wire/messages/envelope.h"
#include "session/wire/messages/init_producer_id.h"
#include "session/wire/messages/list_transactions.h"
#include "session/wire/messages/offset_delete.h"
#include "session/wire/messages/write_txn_markers.h"
#include "tests/sim/kafka/model_broker.h"
#include "tests/sim/kafka/request_list.h"
#include "tests/sim/link/model_cluster.h"

namespace slipstream::link_sim {
namespace {

constexpr size_t kLeaderFetchBytes = 1000;

// Each node responds to all of them: the brokers pass on what is for the controller.
using ServedRequests = kafka_sim::RequestList<
    ApiVersionsRequest, MetadataRequest, DescribeClusterRequest, DescribeAclsRequest, FetchRequest, ListOffsetsRequest,
    OffsetForLeaderEpochRequest, DescribeConfigsRequest, InitProducerIdRequest, ListTransactionsRequest,
    FindCoordinatorRequest, ListGroupsRequest, DescribeGroupsRequest, OffsetFetchRequest, OffsetCommitRequest,
    OffsetDeleteRequest, BrokerRegistrationRequest, BrokerHeartbeatRequest, UnregisterBrokerRequest,
    AllocateProducerIdsRequest, CreateTopicsRequest, CreatePartitionsRequest, IncrementalAlterConfigsRequest,
    AlterPartitionRequest, AlterPartitionReassignmentsRequest, ListPartitionReassignmentsRequest, ElectLeadersRequest,
    EnvelopeRequest, WriteTxnMarkersRequest, DescribeProducersRequest>;

}  // namespace

class ModelCluster::Node final : public kafka_sim::ModelBroker {
 public:
  // `id`: -1 for the controller.
  Node(ModelCluster& cluster, BrokerId id)
      : ModelBroker(cluster.state_, id, {.bytes_enough = kLeaderFetchBytes}),
        cluster_(cluster),
        controller_(cluster.controller_) {}

  asio::awaitable<absl::Status> Handle(RequestHeader header, std::span<std::byte> body, WaitingClient&,
                                       ServerResponse& answer) override {
    if (header.api_key == ApiKey::kFetch) SLIP_CO_RETURN_IF_ERROR(co_await AwaitNews(header.version, body));
    co_return Respond(header, body, answer.frame);
  }

 private:
  using ModelBroker::Fill;

  absl::Status Respond(const RequestHeader& header, ByteSpan body, EncodedFrame& frame) {
    const auto fill = [this](const auto& request, auto& response) { this->Fill(request, response); };
    absl::Status result = ServedRequests::Respond(header, body, frame, fill);
    if (!result.ok())
      cluster_.world_.trace.Report("MODEL", absl::StrCat("it cannot respond to ", ApiKeyName(header.api_key)));
    return result;
  }

  asio::awaitable<absl::Status> AwaitNews(int16_t version, ByteSpan body) {
    FetchRequest request;
    SLIP_CO_RETURN_IF_ERROR(DecodeRequestBody(body, version, request));
    const auto end = std::chrono::steady_clock::now() + Ms(request.max_wait_ms);
    while (std::chrono::steady_clock::now() < end && (request.min_bytes > 0 || is_controller())) {
      if (HasNews(request)) break;
      co_await cluster_.AwaitRecords(end);
    }
    co_return absl::OkStatus();
  }

  bool is_controller() const { return id() < BrokerId{0}; }
  bool is_registered() const override { return cluster_.brokers_.at(id()).epoch >= 0; }
  const ModelLog& LogOf(const TopicPartition& name) const override { return cluster_.LogOf(id(), name); }

  // Unlike Kafka, it finds the first record for any time. The pinned seeds depend on how long the audit then takes.
  Offset OffsetAt(const ModelLog& log, Timestamp) const override { return log.start(); }

  std::vector<MetadataResponseBroker> ListBrokers() const override {
    std::vector<MetadataResponseBroker> listed;
    for (const auto& [id, broker] : controller_.brokers())
      if (!broker.fenced) listed.push_back({id, broker.listener.host, kPort, broker.rack});
    return listed;
  }

  MetadataResponseBroker FindCoordinator() const override {
    const PartitionState* const offsets = controller_.Find({kOffsetsTopic, 0});
    const BrokerId leader = offsets == nullptr ? kNoLeader : offsets->leader;
    return {leader, cluster_.EndpointOf(leader).host, kPort, {}};
  }

  template <class Request>
  void Fill(const Request& request, typename Request::Response& response) {
    controller_.Handle(request, response);
  }

  void Fill(const ApiVersionsRequest&, ApiVersionsResponse& response) {
    ServedRequests::Offer(response);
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
    response.controller_id = is_controller() ? BrokerId{0} : id();
    if (is_controller()) return response.brokers.push_back({BrokerId{0}, cluster_.name_, kPort, {}, false});
    for (const auto& [id, broker] : controller_.brokers())
      if (!broker.fenced || request.include_fenced_brokers)
        response.brokers.push_back({id, broker.listener.host, kPort, broker.rack, broker.fenced});
  }

  // The link joins an ISR once it has caught up.
  void Read(const FetchRequest& request, const TopicPartition& name, const FetchPartition& from,
            PartitionData& data) override {
    if (is_controller()) return ReadMetadataLog(from.fetch_offset, data);
    ModelBroker::Read(request, name, from, data);
    if (data.error_code != KafkaError::kNone || data.diverging_epoch.end_offset >= Offset{0}) return;

    const auto& [follower, epoch] = request.replica_state;
    if (follower == kLink && from.fetch_offset == LogOf(name).end() && !Has(controller_.Find(name)->isr, kLink))
      cluster_.AddToIsr(name, kLink, epoch);
  }

  void ReadMetadataLog(Offset from, PartitionData& data) {
    std::vector<std::byte>& bytes = AddFetchMemory();
    for (const auto& batch : std::span(controller_.log()).subspan(static_cast<size_t>(from.value)))
      bytes.insert(bytes.end(), batch.begin(), batch.end());
    data.records.bytes = bytes;
    data.high_watermark = Offset{std::ssize(controller_.log())};
  }

  void Fill(const InitProducerIdRequest&, InitProducerIdResponse& response) {
    if (is_registered())
      response.producer_id = cluster_.TakeProducerId(id());
    else
      response.error_code = KafkaError::kCoordinatorLoadInProgress;
  }

  void Fill(const DescribeProducersRequest& request, DescribeProducersResponse& response) {
    for (const auto& topic : request.topics) {
      for (const int32_t index : topic.partition_indexes) {
        ProducerStateTable table;
        for (const ModelLog::Batch& batch : cluster_.LogOf(id(), {topic.name, index}).batches())
          table.Apply(batch.view());
        DescribeProducersPartition described;
        described.partition_index = index;
        for (const auto& [producer, state] : std::map(table.producers().begin(), table.producers().end()))
          described.active_producers.push_back(
              {producer, state.epoch, state.last_batch().value_or(ProducerBatch()).last_sequence, state.last_timestamp,
               state.coordinator_epoch, state.transaction_first_offset.value_or(Offset{-1})});
        response.topics.push_back({topic.name, {std::move(described)}});
      }
    }
  }

  void Fill(const WriteTxnMarkersRequest& request, WriteTxnMarkersResponse& response) {
    for (const WritableTxnMarker& marker : request.markers) {
      const BatchOptions options{.producer_id = marker.producer_id, .producer_epoch = marker.producer_epoch};
      WrittenTxnMarker& written = response.markers.emplace_back();
      for (const WritableTxnMarkerTopic& topic : marker.topics) {
        for (const int32_t index : topic.partition_indexes) {
          const PartitionState* const state = controller_.Find({topic.name, index});
          const bool is_written =
              state != nullptr && state->leader == id() &&
              cluster_.Append({topic.name, index},
                              BuildEndTransactionMarker(options, ControlType::kAbort, 0, SystemClock().WallTime()));
          written.topics.push_back(
              {topic.name, {{index, is_written ? KafkaError::kNone : KafkaError::kNotLeaderOrFollower}}});
        }
      }
    }
  }

  // The model ends a transaction in all its partitions at once.
  void Fill(const ListTransactionsRequest& request, ListTransactionsResponse& response) {
    std::set<int64_t> open;
    for (const auto& [name, log] : cluster_.brokers_.at(id()).logs)
      for (const auto& [producer, first] : log.open_transactions()) open.insert(producer);
    for (const int64_t producer : request.producer_id_filters)
      response.transactions.push_back(
          {absl::StrCat("of-", producer), producer, open.contains(producer) ? "Ongoing" : "CompleteCommit"});
  }

  void Fill(const DescribeGroupsRequest& request, DescribeGroupsResponse& response) {
    for (const std::string& id : request.groups)
      response.groups.push_back({.error_code = CheckCoordinates(), .group_id = id, .group_state = "Empty"});
  }

  void Fill(const OffsetDeleteRequest& request, OffsetDeleteResponse& response) {
    response.error_code = CheckCoordinates();
    if (response.error_code != KafkaError::kNone) return;
    for (const OffsetDeleteTopic& topic : request.topics)
      for (const OffsetDeletePartition& partition : topic.partitions)
        state().groups[request.group_id].erase({topic.name, partition.partition_index});
  }

  ModelCluster& cluster_;
  ModelController& controller_;
};

RequestHandler& ModelCluster::AddNode(BrokerId id) { return *nodes_.emplace_back(std::make_unique<Node>(*this, id)); }

}  // namespace slipstream::link_sim
