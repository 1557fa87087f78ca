#include "tools/kraft/metadata_log.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "log/base/status.h"
#include "log/record/compression.h"
#include "log/record/record.h"
#include "log/record/record_batch.h"
#include "session/wire/messages/fetch_snapshot.h"

namespace slipstream {
namespace {

constexpr char kTopic[] = "__cluster_metadata";
constexpr Uuid kTopicId{0, 1};
constexpr int32_t kWaitMaxMs = 500;
constexpr int32_t kFirstWaitMaxMs = 20;  // nothing else can begin before the whole cluster is known
constexpr int32_t kFetchBytes = 8 << 20;
constexpr size_t kPlainBytesMax = 256 << 20;  // of one batch
constexpr std::chrono::milliseconds kFetchAgain{100};
// A controller that has missed an election steps down within seconds. One that does not has an older quorum state.
constexpr std::chrono::seconds kOlderEpochMax{15};

absl::Status AppendRecords(RecordBatchView batch, std::vector<MetadataRecord>& records) {
  if (!batch.CrcValid()) return absl::DataLossError("a batch of the metadata log has a wrong CRC");
  if (batch.is_control()) return absl::OkStatus();
  std::vector<std::byte> storage;
  SLIP_ASSIGN_OR_RETURN(const ByteSpan plain, PlainRecords(batch, kPlainBytesMax, storage));
  RecordCursor cursor(batch, plain);
  while (cursor.Next()) {
    SLIP_ASSIGN_OR_RETURN(MetadataRecord record, DecodeMetadataRecord(cursor.record().value.value_or(ByteSpan())));
    if (!std::holds_alternative<OtherRecord>(record)) records.push_back(std::move(record));
  }
  return cursor.status();
}

// Fetches anonymously if node.id is a controller's, as in a file copied from a combined node. Kafka could count such a
// fetch as that voter's acknowledgement, and the active controller halts on a request with its own id.
BrokerId ObserverId(BrokerId broker, const ControllerConnection& controller) {
  return controller.IsController(broker) ? BrokerId{-1} : broker;
}

bool IsFinal(const absl::Status& status) {
  return absl::IsFailedPrecondition(status) || absl::IsUnimplemented(status) || absl::IsDataLoss(status) ||
         absl::IsUnauthenticated(status) || absl::IsPermissionDenied(status);
}

}  // namespace

MetadataLog::MetadataLog(TaskGroup& owner, ControllerConnection& controller, BrokerId broker, Uuid log_dir,
                         std::function<void(const std::string&)> notice)
    : tasks_(owner),
      controller_(controller),
      broker_(broker),
      log_dir_(log_dir),
      notice_(std::move(notice)),
      pause_(tasks_) {
  tasks_.CloseOnCancel(controller_);
}

void MetadataLog::Report(const absl::Status& fetched) {
  if (fetched.ok() != lost_) return;
  lost_ = !fetched.ok();
  notice_(lost_ ? absl::StrCat("no controller responds: ", fetched.message(), "; trying again")
                : "the controller responds again");
}

asio::awaitable<absl::StatusOr<CommittedMetadata>> MetadataLog::Next() {
  while (!tasks_.cancelled()) {
    CommittedMetadata taken;
    const absl::StatusOr<bool> found = TakeCommitted(taken);
    if (!found.ok()) co_return found.status();
    if (*found) co_return taken;
    const absl::Status fetched = co_await Fetch();
    if (tasks_.cancelled()) break;
    if (IsFinal(fetched)) co_return fetched;
    Report(fetched);
    if (fetched.ok()) continue;
    controller_.Drop();
    co_await pause_.For(kFetchAgain);
  }
  co_return absl::CancelledError("closed");
}

// Returns false if nothing new is committed. At the beginning all records are taken together, up to the high watermark:
// those in between describe leaders and topics that are long gone.
absl::StatusOr<bool> MetadataLog::TakeCommitted(CommittedMetadata& taken) {
  const Offset fetched = batches_.empty() ? returned_ : batches_.back().next_offset;
  if (is_whole_ && (high_watermark_ <= Offset{0} || fetched < high_watermark_)) return false;
  if (!is_whole_ && (batches_.empty() || batches_.front().next_offset > high_watermark_)) return false;
  taken.is_whole = std::exchange(is_whole_, false);
  taken.records = std::exchange(snapshot_, {});
  while (!batches_.empty() && batches_.front().next_offset <= high_watermark_) {
    const Batch& batch = batches_.front();
    SLIP_RETURN_IF_ERROR(AppendRecords(RecordBatchView(batch.bytes), taken.records));
    returned_ = batch.next_offset;
    returned_epoch_ = batch.epoch;
    batches_.pop_front();
  }
  taken.last_offset = returned_ + -1;
  has_returned_ = true;
  return true;
}

asio::awaitable<absl::Status> MetadataLog::Fetch() {
  const std::optional<std::chrono::steady_clock::time_point> older_since = std::exchange(older_epoch_since_, {});
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> controller, co_await controller_.Open());
  FetchRequest request;
  request.cluster_id = controller_.cluster_id();
  request.replica_id = request.replica_state.replica_id = ObserverId(broker_, controller_);
  request.max_wait_ms = is_whole_ ? kFirstWaitMaxMs : kWaitMaxMs;
  request.max_bytes = kFetchBytes;
  FetchTopic& topic = request.topics.emplace_back();
  topic.topic = kTopic;
  topic.topic_id = kTopicId;
  FetchPartition& asked = topic.partitions.emplace_back();
  asked.current_leader_epoch = controller_epoch_;
  asked.fetch_offset = batches_.empty() ? returned_ : batches_.back().next_offset;
  asked.last_fetched_epoch = batches_.empty() ? returned_epoch_ : batches_.back().epoch;
  asked.log_start_offset = Offset{0};
  asked.partition_max_bytes = kFetchBytes;
  asked.replica_directory_id = log_dir_;
  asked.high_watermark = high_watermark_;
  FetchResponse response;
  ReceivedFrame frame;
  SLIP_CO_RETURN_IF_ERROR(co_await controller->Call(request, response, frames_, frame));
  if (response.error_code != KafkaError::kNone || response.responses.empty() ||
      response.responses.front().partitions.empty())
    co_return absl::UnavailableError(
        absl::StrCat("cannot fetch the metadata log from the controller: ", KafkaErrorName(response.error_code)));
  const PartitionData& partition = response.responses.front().partitions.front();
  if (partition.error_code == KafkaError::kNone && partition.snapshot_id.end_offset >= Offset{0})
    co_return co_await FetchSnapshot(partition.snapshot_id);
  if (partition.error_code == KafkaError::kUnknownLeaderEpoch) {
    older_epoch_since_ = older_since.value_or(std::chrono::steady_clock::now());
    if (std::chrono::steady_clock::now() - *older_epoch_since_ > kOlderEpochMax) co_return OnCommittedRecordsMissing();
  }
  co_return HandleResponse(partition);
}

absl::Status MetadataLog::HandleResponse(const PartitionData& partition) {
  switch (partition.error_code) {
    case KafkaError::kNone: break;
    case KafkaError::kFencedLeaderEpoch:  // the controllers have elected since
      if (partition.current_leader.leader_epoch > controller_epoch_) {
        controller_epoch_ = partition.current_leader.leader_epoch;
        return absl::OkStatus();
      }
      [[fallthrough]];
    case KafkaError::kNotLeaderOrFollower:
    case KafkaError::kUnknownLeaderEpoch: return absl::UnavailableError("another controller takes over");
    case KafkaError::kOffsetOutOfRange: return OnCommittedRecordsMissing();
    case KafkaError::kClusterAuthorizationFailed:
      return absl::PermissionDeniedError(
          "cannot fetch the metadata log from the controller: this user needs ClusterAction on the cluster");
    default:
      return absl::UnavailableError(
          absl::StrCat("cannot fetch the metadata log from the controller: ", KafkaErrorName(partition.error_code)));
  }
  if (partition.diverging_epoch.end_offset >= Offset{0})
    return Truncate(partition.diverging_epoch.end_offset, partition.diverging_epoch.epoch);
  BatchWalker walker(partition.records.bytes);
  while (walker.Next()) {
    const RecordBatchView batch = walker.batch();
    batches_.push_back(
        {{batch.bytes().begin(), batch.bytes().end()}, batch.next_offset(), batch.partition_leader_epoch()});
  }
  high_watermark_ = std::max(high_watermark_, partition.high_watermark);
  return walker.status();
}

// Drops what was never committed: the controller's log has `epoch` or an earlier one up to `end`.
absl::Status MetadataLog::Truncate(Offset end, LeaderEpoch epoch) {
  while (!batches_.empty() && (batches_.back().next_offset > end || batches_.back().epoch > epoch)) batches_.pop_back();
  return batches_.empty() && (returned_ > end || returned_epoch_ > epoch) ? OnCommittedRecordsMissing()
                                                                          : absl::OkStatus();
}

// The controller lacks committed records, so it was restored from an old copy, or has lost its disk. What it says from
// now on would undo decisions that this broker has carried out.
absl::Status MetadataLog::OnCommittedRecordsMissing() {
  if (has_returned_)
    return absl::FailedPreconditionError(
        "the controller's metadata was rolled back: it lacks records that it had committed, as after a restore from an "
        "older copy. All logs are kept; the next start sets aside the logs that this metadata does not list");
  BeginAgain();
  controller_epoch_ = LeaderEpoch{0};
  return absl::OkStatus();
}

void MetadataLog::BeginAgain() {
  batches_.clear();
  snapshot_.clear();
  returned_ = Offset{0};
  returned_epoch_ = LeaderEpoch{0};
  high_watermark_ = Offset{};
  is_whole_ = true;
}

asio::awaitable<absl::Status> MetadataLog::FetchSnapshot(SnapshotId id) {
  if (id.end_offset < returned_ || id.epoch < returned_epoch_) co_return OnCommittedRecordsMissing();
  std::vector<std::byte> content;
  int64_t size = 1;
  while (static_cast<int64_t>(content.size()) < size) {
    SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> controller, co_await controller_.Open());
    FetchSnapshotRequest request;
    request.cluster_id = controller_.cluster_id();
    request.replica_id = ObserverId(broker_, controller_);
    request.max_bytes = kFetchBytes;
    TopicSnapshotRequest& topic = request.topics.emplace_back();
    topic.name = kTopic;
    topic.partitions.push_back({.partition = 0,
                                .current_leader_epoch = controller_epoch_,
                                .snapshot_id = id,
                                .position = static_cast<int64_t>(content.size()),
                                .replica_directory_id = log_dir_});
    FetchSnapshotResponse response;
    ReceivedFrame frame;
    SLIP_CO_RETURN_IF_ERROR(co_await controller->Call(request, response, frames_, frame));
    KafkaError error = response.error_code;
    const bool has_piece = !response.topics.empty() && !response.topics.front().partitions.empty();
    if (has_piece && error == KafkaError::kNone) error = response.topics.front().partitions.front().error_code;
    if (!has_piece || error != KafkaError::kNone)
      co_return absl::UnavailableError(
          absl::StrCat("cannot fetch a metadata snapshot from the controller: ", KafkaErrorName(error)));
    const SnapshotPiece& piece = response.topics.front().partitions.front();
    const ByteSpan bytes = piece.unaligned_records.bytes;
    if (bytes.empty() && piece.size > static_cast<int64_t>(content.size()))
      co_return absl::UnavailableError("the controller sends an empty chunk of a snapshot");
    content.insert(content.end(), bytes.begin(), bytes.end());
    size = piece.size;
  }
  BeginAgain();
  BatchWalker walker(content);
  while (walker.Next()) SLIP_CO_RETURN_IF_ERROR(AppendRecords(walker.batch(), snapshot_));
  SLIP_CO_RETURN_IF_ERROR(walker.status());
  returned_ = id.end_offset;
  returned_epoch_ = id.epoch;
  co_return absl::OkStatus();
}

}  // namespace slipstream
