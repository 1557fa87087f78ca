#include "embed/replicas/led_requests.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "broker/requests/delete_records_handler.h"
#include "broker/requests/describe_producers.h"
#include "broker/requests/offsets_handler.h"
#include "broker/requests/txn_markers_handler.h"
#include "embed/replicas/conversions.h"
#include "embed/replicas/this_process.h"

namespace slipstream {

Replicas::Status OfHandler(KafkaError error, const TopicPartition& partition, absl::string_view detail) {
  const bool has_other_leader = error == KafkaError::kUnknownTopicOrPartition;
  return ToStatus(has_other_leader ? KafkaError::kNotLeaderOrFollower : error, partition, detail);
}

Replicas::Status WrongRequest(const TopicPartition& partition, absl::string_view why, KafkaError error) {
  return MakeStatus(Replicas::Code::kInvalidArgument, error, absl::StrCat(partition.ToString(), ": ", why));
}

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

asio::awaitable<Replicas::Status> LedRequests::ProveLeadership(const TopicPartition& partition,
                                                               LeadershipProof& proof) {
  DelayedOperations& delayed = broker_.service().delayed();
  ThisProcess client;
  for (;;) {
    HostedPartition* const led = broker_.catalog().FindPartition(partition);
    if (led == nullptr || led->leaving || delayed.stopped() || CheckThatItLeads(partition) != KafkaError::kNone)
      co_return ToStatus(KafkaError::kNotLeaderOrFollower, partition);

    const std::optional<LeadershipProof> proven = co_await slipstream::ProveLeadership(*led, delayed, client);
    if (!proven) continue;
    proof = *proven;
    co_return Status();
  }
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
                                                             std::chrono::milliseconds timeout,
                                                             int64_t& low_watermark) {
  if (const KafkaError error = CheckThatItLeads(partition); error != KafkaError::kNone)
    co_return ToStatus(error, partition);
  DeleteRecordsRequest request;
  request.timeout_ms = static_cast<int32_t>(std::clamp<int64_t>(timeout.count(), 0, INT32_MAX));
  request.topics = {
      {.name = partition.topic, .partitions = {{.partition_index = partition.partition, .offset = offset}}}};
  DeleteRecordsResponse response;
  ThisProcess client;
  co_await HandleDeleteRecords(request, broker_.catalog(), broker_.service().delayed(), client, response,
                               DeletionWait::kIsr);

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
