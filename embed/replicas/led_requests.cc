#include "embed/replicas/led_requests.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "broker/requests/describe_producers.h"
#include "broker/requests/offsets_handler.h"
#include "broker/requests/txn_markers_handler.h"
#include "embed/replicas/conversions.h"
#include "embed/replicas/this_process.h"
#include "log/record/record_batch.h"

namespace slipstream {
namespace {

// The catalog has only what this broker leads. A partition that it lacks has just got another leader.
Replicas::Status OfHandler(KafkaError error, const TopicPartition& partition, absl::string_view detail = "") {
  const bool has_other_leader = error == KafkaError::kUnknownTopicOrPartition;
  return ToStatus(has_other_leader ? KafkaError::kNotLeaderOrFollower : error, partition, detail);
}

Replicas::Status WrongRequest(const TopicPartition& partition, absl::string_view why,
                              KafkaError error = KafkaError::kInvalidRequest) {
  return MakeStatus(Replicas::Code::kInvalidArgument, error, absl::StrCat(partition.ToString(), ": ", why));
}

ProduceRequest ToProduceRequest(const Replicas::AppendRequest& append) {
  ProduceRequest request;
  if (!append.transactional_id.empty()) request.transactional_id = append.transactional_id;
  request.acks = append.acks == Replicas::Acks::kAll ? -1 : 1;
  request.timeout_ms = static_cast<int32_t>(std::clamp<int64_t>(append.timeout.count(), 0, INT32_MAX));
  TopicProduceData& topic = request.topic_data.emplace_back();
  topic.name = append.partition.topic;
  PartitionProduceData& data = topic.partition_data.emplace_back();
  data.index = append.partition.index;
  data.records.bytes = append.batch;
  return request;
}

}  // namespace

KafkaError LedRequests::CheckThatItLeads(const TopicPartition& partition, LeaderEpoch epoch,
                                         const Replicas::TopicId& topic_id) const {
  if (const KafkaError error = replicas_.CheckTopicId(partition, ToUuid(topic_id)); error != KafkaError::kNone)
    return error;
  const auto replica = replicas_.replicas().find(partition);
  if (replica == replicas_.replicas().end()) return KafkaError::kUnknownTopicOrPartition;
  if (const KafkaError error = CheckLeaderEpoch(epoch, replica->second.state.leader_epoch); error != KafkaError::kNone)
    return error;
  return replica->second.role == ReplicaManager::Role::kLeader ? KafkaError::kNone : KafkaError::kNotLeaderOrFollower;
}

Replicas::Status LedRequests::CheckAppend(const Replicas::AppendRequest& request,
                                          const TopicPartition& partition) const {
  if (request.version < ProduceRequest::kVersionMin)
    return WrongRequest(partition,
                        absl::StrCat("Produce version ", request.version, " is below ", ProduceRequest::kVersionMin),
                        KafkaError::kUnsupportedVersion);
  if (!request.transactional_id.empty() && !checks_.are_possible())
    return WrongRequest(
        partition,
        "transactions are refused, as on_transaction_check is empty (in C: set SLIPSTREAM_WITH_TRANSACTIONS)");
  return ToStatus(CheckThatItLeads(partition, LeaderEpoch{request.leader_epoch}, request.topic_id), partition);
}

asio::awaitable<Replicas::Status> LedRequests::Append(const Replicas::AppendRequest& request,
                                                      Replicas::Appended& appended) {
  const TopicPartition partition = ToTopicPartition(request.partition);
  Status status = CheckAppend(request, partition);
  if (status.ok()) {
    int64_t producer = -1;
    if (request.batch.size() >= kBatchHeaderBytes) {
      StampBaseOffset(request.batch, Offset{0});  // an earlier try has set another one
      producer = RecordBatchView(request.batch).producer_id();
    }
    AppendOrder::Place place(order_, {&replicas_.replicas().at(partition), producer});
    if (!place.is_first()) co_await place.WaitUntilFirst();
    const ProduceRequest produce = ToProduceRequest(request);
    TransactionChecks::OfAppend checks(checks_, std::chrono::milliseconds(produce.timeout_ms));
    const ProduceDemands demands{LeaderEpoch{request.leader_epoch}, request.flush, &checks,
                                 [&place] { place.Leave(); }};
    ProduceResponse response;
    ThisProcess client;
    ++counters_.waiting_appends;
    co_await broker_.service().producer().Handle(produce, request.version, request.batch, client, response, demands);
    --counters_.waiting_appends;
    const PartitionProduceResponse& result = response.responses.front().partition_responses.front();
    appended.offset = result.base_offset.value;
    appended.log_append_time = result.log_append_time_ms.value;
    appended.log_start = result.log_start_offset.value;
    for (const BatchIndexAndErrorMessage& record : result.record_errors)
      appended.invalid_records.push_back(record.batch_index);
    status = OfHandler(result.error_code, partition, result.error_message.value_or(""));
  }
  ++(status.ok() ? counters_.appends : counters_.failed_appends);
  if (status.ok()) counters_.appended_bytes += request.batch.size();
  co_return status;
}

asio::awaitable<Replicas::Status> LedRequests::WriteMarker(const Replicas::Marker& marker) {
  const TopicPartition partition = ToTopicPartition(marker.partition);
  if (const KafkaError error = CheckThatItLeads(partition); error != KafkaError::kNone)
    co_return ToStatus(error, partition);
  WriteTxnMarkersRequest request;
  request.markers.push_back({.producer_id = marker.producer_id,
                             .producer_epoch = marker.producer_epoch,
                             .transaction_result = marker.commit,
                             .topics = {{partition.topic, {partition.partition}}},
                             .coordinator_epoch = marker.coordinator_epoch,
                             .transaction_version = marker.transaction_version});
  WriteTxnMarkersResponse response;
  ThisProcess client;
  LeaderService& service = broker_.service();
  co_await HandleWriteTxnMarkers(request, broker_.catalog(), queue_, service.delayed(), client, response,
                                 &service.producer().flushes());
  const KafkaError error = response.markers.front().topics.front().partitions.front().error_code;
  if (error == KafkaError::kInvalidRequest) co_return WrongRequest(partition, "a marker needs a producer id and epoch");
  co_return OfHandler(error, partition);
}

asio::awaitable<Replicas::Status> LedRequests::DeleteRecords(const TopicPartition& partition, Offset offset,
                                                             DeletionWait wait, std::chrono::milliseconds timeout,
                                                             int64_t& low_watermark) {
  if (const KafkaError error = CheckThatItLeads(partition); error != KafkaError::kNone)
    co_return ToStatus(error, partition);
  DeleteRecordsRequest request;
  request.timeout_ms = static_cast<int32_t>(std::clamp<int64_t>(timeout.count(), 0, INT32_MAX));
  request.topics = {
      {.name = partition.topic, .partitions = {{.partition_index = partition.partition, .offset = offset}}}};
  DeleteRecordsResponse response;
  ThisProcess client;
  co_await HandleDeleteRecords(request, broker_.catalog(), broker_.service().delayed(), client, response, wait);

  const DeleteRecordsPartitionResult& result = response.topics.front().partitions.front();
  low_watermark = result.low_watermark.value;
  const bool has_timed_out = result.error_code == KafkaError::kRequestTimedOut;
  co_return OfHandler(result.error_code, partition,
                      has_timed_out ? "deleted on the leader, but not yet on enough in-sync replicas; try again" : "");
}

Replicas::Status LedRequests::ListProducers(const TopicPartition& partition,
                                            std::vector<Replicas::ActiveProducer>& producers) const {
  if (const KafkaError error = CheckThatItLeads(partition); error != KafkaError::kNone)
    return ToStatus(error, partition);
  DescribeProducersRequest request;
  request.topics.push_back({partition.topic, {partition.partition}});
  DescribeProducersResponse response;
  DescribeProducers(broker_.catalog(), request, response);
  const DescribeProducersPartition& result = response.topics.front().partitions.front();
  for (const DescribedProducer& producer : result.active_producers)
    producers.push_back({.producer_id = producer.producer_id,
                         .producer_epoch = producer.producer_epoch,
                         .last_sequence = producer.last_sequence,
                         .coordinator_epoch = producer.coordinator_epoch,
                         .last_timestamp = producer.last_timestamp.value,
                         .transaction_start = producer.current_txn_start_offset.value});
  std::ranges::sort(producers, {}, &Replicas::ActiveProducer::producer_id);
  return OfHandler(result.error_code, partition);
}

asio::awaitable<Replicas::Status> LedRequests::ListOffset(const Replicas::OffsetRequest& request,
                                                          Replicas::ListedOffset& listed) const {
  const TopicPartition partition = ToTopicPartition(request.partition);
  const LeaderEpoch epoch{request.leader_epoch};
  if (const KafkaError error = CheckThatItLeads(partition, epoch, request.topic_id); error != KafkaError::kNone)
    co_return ToStatus(error, partition);
  ListOffsetsRequest list;
  list.isolation_level = request.read_committed ? 1 : 0;
  list.topics.push_back({partition.topic, {{partition.partition, epoch, Timestamp{request.timestamp}}}});
  ListOffsetsResponse response;
  co_await ServeListOffsets(list, ListOffsetsRequest::kVersionMax, broker_.catalog(), response);
  const ListOffsetsPartitionResponse& result = response.topics.front().partitions.front();
  if (result.error_code == KafkaError::kUnsupportedVersion)
    co_return WrongRequest(partition, absl::StrCat("timestamp ", request.timestamp, " has no meaning"),
                           result.error_code);
  listed = {result.offset.value, result.timestamp.value, result.leader_epoch.value};
  co_return OfHandler(result.error_code, partition);
}

Replicas::Status LedRequests::FindEpochEnd(const TopicPartition& partition, LeaderEpoch epoch, LeaderEpoch current,
                                           Replicas::EpochEnd& end) const {
  if (const KafkaError error = CheckThatItLeads(partition, current); error != KafkaError::kNone)
    return ToStatus(error, partition);
  OffsetForLeaderEpochRequest request;
  request.topics.push_back({partition.topic, {{partition.partition, current, epoch}}});
  OffsetForLeaderEpochResponse response;
  HandleOffsetForLeaderEpoch(request, broker_.catalog(), response);
  const OffsetForLeaderPartitionResult& result = response.topics.front().partitions.front();
  end = {result.leader_epoch.value, result.end_offset.value};
  return OfHandler(result.error_code, partition);
}

}  // namespace slipstream
