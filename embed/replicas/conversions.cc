#include "embed/replicas/conversions.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "controller/controller_context.h"
#include "embed/status_code.h"
#include "log/base/bytes.h"
#include "log/base/status.h"

namespace slipstream {
namespace {

using Code = Replicas::Code;

// Translates an error of Kafka's protocol into the words of the public header.
std::pair<Code, const char*> Explain(KafkaError error) {
  switch (error) {
    case KafkaError::kNone: return {Code::kOk, ""};
    case KafkaError::kStaleControllerEpoch:
    case KafkaError::kFencedLeaderEpoch: return {Code::kStale, "this broker has a newer state already"};
    case KafkaError::kUnknownLeaderEpoch:
      return {Code::kUnavailable, "this broker has not heard of that leader epoch yet"};
    case KafkaError::kOffsetNotAvailable: return {Code::kUnavailable, "this broker does not know that offset yet"};
    case KafkaError::kReplicaNotAvailable: return {Code::kUnavailable, "the partition's leader is changing: try again"};
    case KafkaError::kInconsistentTopicId:
      return {Code::kRefused,
              "this broker knows another topic_id with this name: the topic was created again, the controller has lost "
              "its state, or the log dir is of another cluster. The log here may be the only copy; only if its topic "
              "was deleted on purpose, pass its last state to Remove, or call Delete"};
    case KafkaError::kUnknownTopicOrPartition: return {Code::kNotFound, "this broker has no such replica"};
    case KafkaError::kNotLeaderOrFollower: return {Code::kNotLeader, "this broker is not the partition's leader"};
    case KafkaError::kNotEnoughReplicas: return {Code::kNotEnoughReplicas, "the ISR is below min.insync.replicas"};
    case KafkaError::kNotEnoughReplicasAfterAppend:
      return {Code::kTimeout, "appended, but the ISR has shrunk below min.insync.replicas since"};
    case KafkaError::kRequestTimedOut: return {Code::kTimeout, "appended, but not yet in all in-sync replicas"};
    case KafkaError::kKafkaStorageError:
      return {Code::kUnavailable, "the partition's log cannot be used: a notice says why"};
    case KafkaError::kOffsetOutOfRange:
      return {Code::kOutOfRange, "the offset is not between log start and high watermark"};
    case KafkaError::kPolicyViolation:
      return {Code::kInvalidArgument, "cleanup.policy says that only compaction may delete its records"};
    case KafkaError::kCorruptMessage: return {Code::kInvalidArgument, "the batch is corrupt"};
    case KafkaError::kMessageTooLarge:
    case KafkaError::kRecordListTooLarge: return {Code::kInvalidArgument, "the batch is too large"};
    case KafkaError::kInvalidTimestamp:
    case KafkaError::kInvalidRecord: return {Code::kInvalidArgument, "the batch is invalid"};
    default: return {Code::kFailed, nullptr};
  }
}

KafkaError KafkaErrorOf(Code code) {
  switch (code) {
    case Code::kInvalidArgument:
    case Code::kRefused: return KafkaError::kInvalidRequest;
    case Code::kUnavailable: return KafkaError::kBrokerNotAvailable;
    case Code::kNotFound: return KafkaError::kUnknownTopicOrPartition;
    case Code::kOutOfRange: return KafkaError::kOffsetOutOfRange;
    case Code::kTimeout: return KafkaError::kRequestTimedOut;
    default: return KafkaError::kUnknownServerError;
  }
}

}  // namespace

Replicas::Status ToStatus(const absl::Status& status) {
  return ToStatus(status, KafkaErrorOf(ToCode(status.code(), Code::kInvalidArgument)));
}

Replicas::Status ToStatus(const absl::Status& status, KafkaError error) {
  if (status.ok()) return {};
  return MakeStatus(ToCode(status.code(), Code::kInvalidArgument), error, std::string(status.message()));
}

Replicas::Status MakeStatus(Code code, KafkaError error, std::string message) {
  return {code, std::move(message), static_cast<int16_t>(error)};
}

Replicas::Status ToStatus(KafkaError error, const TopicPartition& partition, absl::string_view detail) {
  const auto [code, text] = Explain(error);
  if (code == Code::kOk) return {};
  const std::string why = !detail.empty()   ? std::string(detail)
                          : text != nullptr ? text
                                            : std::string(KafkaErrorName(error));
  return MakeStatus(code, error, absl::StrCat(partition.ToString(), ": ", why));
}

Replicas::Event ToEvent(const FollowNotice& notice) { return ToEventOf<Replicas::Event>(notice); }

Replicas::Stored ToStored(const PartitionLog& log) {
  Replicas::Stored stored{.partition = {log.partition().topic, log.partition().partition},
                          .log_start = log.log_start_offset().value,
                          .log_end = log.log_end_offset().value,
                          .high_watermark = log.high_watermark().value,
                          .bytes = log.size_bytes(),
                          .log_dir = std::filesystem::path(log.directory()).parent_path()};
  if (const auto id = log.topic_id()) stored.topic_id = ToTopicId(*id);
  if (const auto epoch = log.latest_epoch()) stored.leader_epoch = epoch->value;
  for (const auto& [epoch, start] : log.epochs().entries()) stored.epoch_starts[epoch.value] = start.value;
  return stored;
}

TopicPartition ToTopicPartition(const Replicas::Partition& partition) { return {partition.topic, partition.index}; }

std::vector<BrokerId> ToIds(const std::vector<int32_t>& brokers) {
  std::vector<BrokerId> ids;
  for (const int32_t broker : brokers) ids.push_back(BrokerId{broker});
  return ids;
}

std::vector<int32_t> FromIds(const std::vector<BrokerId>& ids) {
  std::vector<int32_t> brokers;
  for (const BrokerId id : ids) brokers.push_back(id.value);
  return brokers;
}

ReplicaLog ToReplicaLog(const Replicas::Stored& stored) {
  ReplicaLog log{.end = Offset{stored.log_end}, .high_watermark = Offset{stored.high_watermark}};
  for (const auto& [epoch, start] : stored.epoch_starts) log.epoch_starts[LeaderEpoch{epoch}] = Offset{start};
  return log;
}

Replicas::TopicId ToTopicId(const Uuid& id) {
  Replicas::TopicId converted;
  const std::span<std::byte> bytes = std::as_writable_bytes(std::span(converted));
  WriteBigEndian<uint64_t>(bytes, 0, id.high);
  WriteBigEndian<uint64_t>(bytes, 8, id.low);
  return converted;
}

std::vector<std::byte> CopyBytes(absl::string_view bytes) {
  const ByteSpan span = AsBytes(bytes);
  return {span.begin(), span.end()};
}

Uuid ToUuid(const Replicas::TopicId& topic_id) {
  const ByteSpan id = std::as_bytes(std::span(topic_id));
  return {ReadBigEndian<uint64_t>(id, 0), ReadBigEndian<uint64_t>(id, 8)};
}

FetchPartition ToFetchPartition(const Replicas::ReadRequest& request) {
  FetchPartition asked;
  asked.partition = request.partition.index;
  asked.current_leader_epoch = LeaderEpoch{request.leader_epoch};
  asked.fetch_offset = Offset{request.offset};
  asked.last_fetched_epoch = LeaderEpoch{request.last_fetched_epoch};
  asked.partition_max_bytes = static_cast<int32_t>(std::min<size_t>(request.bytes_max, INT32_MAX));
  return asked;
}

absl::StatusOr<AssignedPartition> ToAssigned(const Replicas::State& state) {
  const TopicPartition partition = ToTopicPartition(state.partition);
  SLIP_RETURN_IF_ERROR(ValidateTopicName(partition.topic));
  const auto refuse = [&](const char* text) {
    return absl::InvalidArgumentError(absl::StrCat(partition.ToString(), ": ", text));
  };
  if (partition.partition < 0) return refuse("the partition's index is below 0");
  if (state.leader_epoch < 0 || state.partition_epoch < 0) return refuse("an epoch is below 0");
  AssignedPartition converted{.partition = partition,
                              .leader = BrokerId{state.leader},
                              .leader_epoch = LeaderEpoch{state.leader_epoch},
                              .partition_epoch = state.partition_epoch};
  converted.min_isr = state.min_isr;
  converted.earlier_replicas = state.earlier_replicas;
  converted.topic_id = ToUuid(state.topic_id);
  if (converted.topic_id.IsZero()) return refuse("topic_id is all 0");
  for (const int32_t broker : state.replicas) converted.replicas.push_back(BrokerId{broker});
  for (const int32_t broker : state.isr) {
    if (std::ranges::find(state.replicas, broker) == state.replicas.end())
      return refuse("a broker of the isr is not in replicas");
    if (std::ranges::count(state.isr, broker) > 1) return refuse("a broker is twice in the isr");
    converted.isr.push_back(BrokerId{broker});
  }
  return converted;
}

Replicas::State ToState(const AssignedPartition& state) {
  Replicas::State converted{.partition = {state.partition.topic, state.partition.partition},
                            .leader = state.leader.value,
                            .leader_epoch = state.leader_epoch.value,
                            .partition_epoch = state.partition_epoch};
  converted.min_isr = state.min_isr;
  converted.earlier_replicas = state.earlier_replicas;
  converted.topic_id = ToTopicId(state.topic_id);
  for (const BrokerId broker : state.replicas) converted.replicas.push_back(broker.value);
  for (const BrokerId broker : state.isr) converted.isr.push_back(broker.value);
  return converted;
}

Replicas::IsrChange ToIsrChange(const IsrProposal& proposal) {
  Replicas::IsrChange change{.partition = {proposal.partition.topic, proposal.partition.partition},
                             .leader_epoch = proposal.leader_epoch.value,
                             .partition_epoch = proposal.partition_epoch};
  for (const BrokerId broker : proposal.isr) change.isr.push_back(broker.value);
  change.broker_epochs = proposal.registration_epochs;
  change.topic_id = ToTopicId(proposal.topic_id);
  return change;
}

}  // namespace slipstream
