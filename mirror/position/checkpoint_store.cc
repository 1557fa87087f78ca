#include "mirror/position/checkpoint_store.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/status.h"
#include "log/trouble.h"
#include "session/admin/ask_at_once.h"
#include "session/wire/messages/offset_fetch.h"

namespace slipstream {
namespace {

constexpr size_t kEntryBytes = 100;  // that the coordinator writes besides group, topic and metadata
constexpr size_t kCheckpointRequestsAtOnce = 16;
constexpr int16_t kOffsetFetchOfOneGroup = 7;  // the last version

// A refused password or a damaged response must not end the checkpoints for the rest of the run.
bool IsRefusalOfCheckpoints(const absl::Status& why) {
  return absl::IsPermissionDenied(why) || absl::IsFailedPrecondition(why) || absl::IsUnimplemented(why);
}

}  // namespace

std::string CheckpointsGroup(const std::string& source_cluster, const std::string& target_cluster) {
  return absl::StrCat(kMirrorGroups, "positions.", source_cluster, ".", target_cluster);
}

bool IsCheckpointsGroup(const std::string& group, const std::string& target_cluster) {
  return group.starts_with(absl::StrCat(kMirrorGroups, "positions.")) && group.ends_with("." + target_cluster);
}

asio::awaitable<absl::StatusOr<CheckpointsByPartition>> ReadMirrorCheckpoints(Admin& target, std::string group) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto topics, co_await target.ReadOffsets(std::move(group)));
  CheckpointsByPartition checkpoints;
  for (const FetchedOffsetsOfTopic& topic : topics)
    for (const FetchedOffset& partition : topic.partitions)
      if (std::optional<MirrorCheckpoint> checkpoint = ParseMirrorCheckpoint(partition.metadata.value_or("")))
        checkpoints[{topic.name, partition.partition_index}] = *std::move(checkpoint);
  co_return checkpoints;
}

const MirrorCheckpoint* CheckpointStore::Find(const TopicPartition& target) const {
  const auto found = checkpoints_.find(target);
  return found == checkpoints_.end() ? nullptr : &found->second;
}

void CheckpointStore::Refuse(const absl::Status& why) {
  if (std::exchange(is_refused_, true) || absl::IsUnimplemented(why)) return;
  notice_({.severity = NoticeSeverity::kWarning,
           .text = absl::StrCat("the mirror cannot store its checkpoints in the target, so each start has to compare ",
                                "records, and asks where that is not clear: ", why.message(),
                                "; allow its user to READ group ", GroupId(), " there")});
}

asio::awaitable<absl::Status> CheckpointStore::Read() {
  if (is_refused_) co_return absl::OkStatus();
  absl::StatusOr<CheckpointsByPartition> read = co_await Look();
  if (!read.ok()) {
    if (!IsRefusalOfCheckpoints(read.status())) co_return read.status();
    Refuse(read.status());
    co_return absl::OkStatus();
  }
  checkpoints_ = *std::move(read);
  co_return absl::OkStatus();
}

asio::awaitable<bool> CheckpointStore::HasCheckpointsOf(std::vector<TopicPartition> partitions) {
  OffsetFetchRequest request;
  request.group_id = GroupId();
  std::vector<OffsetFetchTopic>& topics = request.topics.emplace();
  for (const TopicPartition& partition : partitions) {
    if (topics.empty() || topics.back().name != partition.topic) topics.push_back({partition.topic, {}});
    topics.back().partition_indexes.push_back(partition.partition);
  }
  const absl::StatusOr<std::shared_ptr<Connection>> coordinator = co_await admin_.CoordinatorOf(request.group_id);
  if (!coordinator.ok()) co_return false;
  OffsetFetchResponse response;
  BufferPool frames(1);
  ReceivedFrame frame;
  const absl::Status called = co_await (*coordinator)->Call(request, response, frames, frame, kOffsetFetchOfOneGroup);
  if (!called.ok() || response.error_code != KafkaError::kNone) co_return false;
  size_t checkpoints = 0;
  for (const FetchedOffsetsOfTopic& topic : response.topics)
    for (const FetchedOffset& partition : topic.partitions)
      if (ParseMirrorCheckpoint(partition.metadata.value_or(""))) ++checkpoints;
  co_return checkpoints == partitions.size();
}

asio::awaitable<std::set<TopicPartition>> CheckpointStore::Store(std::vector<Entry> entries) {
  std::set<TopicPartition> stored;
  bool has_failed = false;
  const auto store = [&](size_t /*sender*/) -> asio::awaitable<absl::Status> {
    while (!entries.empty() && !is_refused_ && !has_failed) {
      const absl::Status result = co_await StoreSome(entries, stored);
      if (IsRefusalOfCheckpoints(result))
        Refuse(result);
      else if (!result.ok())
        has_failed = true;
    }
    co_return absl::OkStatus();
  };
  co_await AskEachIndex(io_, kCheckpointRequestsAtOnce, kCheckpointRequestsAtOnce, store);
  if (!is_refused_) co_return stored;
  for (const Entry& entry : entries) stored.insert(entry.partition);
  co_return stored;
}

asio::awaitable<absl::Status> CheckpointStore::StoreSome(std::vector<Entry>& entries,
                                                         std::set<TopicPartition>& stored) {
  const std::string group = GroupId();
  std::map<std::string, std::vector<OffsetCommitPartition>> topics;
  std::map<TopicPartition, MirrorCheckpoint> sent;
  // Requests that run at the same time lower each limit only once.
  const size_t older_max = older_max_, request_bytes_max = request_bytes_max_;
  for (size_t bytes = 0; !entries.empty() && bytes < request_bytes_max_; entries.pop_back()) {
    Entry& entry = entries.back();
    std::string text = PrintMirrorCheckpoint(entry.checkpoint, older_max_);
    bytes += text.size() + entry.partition.topic.size() + group.size() + kEntryBytes;
    topics[entry.partition.topic].push_back({.partition_index = entry.partition.partition,
                                             .committed_offset = entry.checkpoint.next.target,
                                             .committed_metadata = std::move(text)});
    sent.emplace(std::move(entry.partition), std::move(entry.checkpoint));
  }
  std::vector<OffsetCommitTopic> offsets;
  for (auto& [name, partitions] : topics) offsets.push_back({name, std::move(partitions)});
  SLIP_CO_ASSIGN_OR_RETURN(const auto refusals,
                           co_await admin_.CommitOffsets(group, std::move(offsets), /*keep=*/true));
  absl::Status refused;
  bool has_large_checkpoints = false, is_large = false;
  for (const RefusedPartition& refusal : refusals) {
    sent.erase(refusal.partition);
    if (refusal.error == KafkaError::kUnknownTopicOrPartition) continue;  // it was deleted since
    const absl::Status why = admin_.GroupRefusal(group, absl::StrCat("writing group ", group), refusal.error);
    if (refusal.error == KafkaError::kOffsetMetadataTooLarge && older_max > 0) {
      has_large_checkpoints = true;
      refused = absl::UnavailableError("the target takes less metadata");
    } else if (refusal.error == KafkaError::kTopicAuthorizationFailed) {
      stored.insert(refusal.partition);  // never: the permission to READ this topic is missing
    } else if (IsRetriable(why) || absl::IsPermissionDenied(why)) {
      refused = why;
    } else {
      is_large = true;  // probably: the coordinator writes it as one batch
      refused = Restate(why, absl::StatusCode::kUnavailable);
    }
  }
  for (auto& [partition, checkpoint] : sent) {
    stored.insert(partition);
    checkpoints_[partition] = std::move(checkpoint);
  }
  if (has_large_checkpoints) older_max_ = std::min(older_max_, older_max / 2);
  if (is_large) request_bytes_max_ = std::clamp<size_t>(request_bytes_max / 2, 1, request_bytes_max_);
  co_return refused;
}

}  // namespace slipstream
