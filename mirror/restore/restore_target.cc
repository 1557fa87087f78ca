#include "mirror/restore/restore_target.h"

#include <absl/strings/str_cat.h>

#include <cstdint>
#include <set>
#include <utility>

#include "fetcher/client/same_topic.h"
#include "log/status.h"
#include "session/backoff.h"
#include "session/wire/entry_of.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kStepBackoff{20}, kStepBackoffMax{1'000};
constexpr std::chrono::seconds kQuietStepTime{5};
// The coordinator writes a request as one batch, with about 100 bytes more for each offset.
constexpr size_t kCommitRequestBytes = 256 << 10, kCommitOverheadBytes = 100;

absl::Status LacksAppendCheckpoints(const absl::Status& why) {
  if (why.ok() || absl::IsUnauthenticated(why)) return why;
  return absl::FailedPreconditionError(absl::StrCat("an append needs checkpoints in the target: ", why.message(),
                                                    "; allow this client to READ the topics, and the groups ",
                                                    kRestoreCheckpointsGroup, " and ", kAppendCheckpointsGroup));
}

}  // namespace

RestoreTarget::RestoreTarget(asio::io_context& io, const MirroredCluster& cluster, MirrorNotices notice)
    : notice_(std::move(notice)),
      login_(io, cluster.client.security, notice_),
      cluster_(io, cluster.bootstrap, cluster.client),
      admin_(io, cluster.client, cluster_, "target"),
      reader_(io, cluster.client, cluster_.metadata(), "target"),
      uncommitted_reader_(io, cluster.client, cluster_.metadata(), "target", ReadMode::kAllRecords),
      pause_(io.get_executor()) {}

asio::awaitable<absl::Status> RestoreTarget::Open(bool only_looks) {
  const ClusterClient::TroubleSink report = [this](const absl::Status& why) {
    Warn(absl::StrCat(why.message(), "; trying again"));
  };
  SLIP_CO_RETURN_IF_ERROR(Annotate(co_await cluster_.Bootstrap(report), "target"));
  const Step read = [this, only_looks] { return ReadCheckpoints(only_looks); };
  const absl::Status result = co_await Persist(read);
  if (!absl::IsPermissionDenied(result) && !absl::IsFailedPrecondition(result) && !absl::IsUnimplemented(result))
    co_return result;
  RefuseCheckpoints(result);
  co_return absl::OkStatus();
}

void RestoreTarget::Close() {
  cluster_.Close();
  admin_.Close();
  reader_.Close();
  uncommitted_reader_.Close();
}

asio::awaitable<absl::Status> RestoreTarget::Refresh() { co_return Annotate(co_await cluster_.Refresh(), "target"); }

asio::awaitable<absl::Status> RestoreTarget::Persist(const Step& step) {
  const auto report_at = std::chrono::steady_clock::now() + kQuietStepTime;
  bool is_reported = false;
  for (int failures = 1;; ++failures) {
    absl::Status result;
    if (failures % kTriesWithOneBroker == 0) cluster_.TurnToAnother();
    if (failures > 1) result = co_await Refresh();
    if (result.ok()) result = co_await step();
    if (!IsRetriable(result)) co_return result;
    if (std::chrono::steady_clock::now() >= report_at && !std::exchange(is_reported, true))
      Warn(absl::StrCat(result.message(), "; trying again"));
    co_await pause_.For(BackoffAfter(failures, kStepBackoff, kStepBackoffMax, kNoJitter));
  }
}

asio::awaitable<absl::StatusOr<KafkaError>> RestoreTarget::CommitOffsets(std::string group, std::vector<Commit> commits,
                                                                         CommitKind kind) {
  const bool keep = kind == CommitKind::kCheckpoints;
  KafkaError first = KafkaError::kNone;
  for (auto commit = commits.begin(); commit != commits.end();) {
    std::vector<OffsetCommitTopic> offsets;
    for (size_t bytes = 0; commit != commits.end() && bytes < kCommitRequestBytes; ++commit) {
      bytes += group.size() + commit->partition.topic.size() + commit->metadata.size() + kCommitOverheadBytes;
      EntryOf(commit->partition.topic, offsets)
          .partitions.push_back({.partition_index = commit->partition.partition,
                                 .committed_offset = commit->offset,
                                 .committed_metadata = commit->metadata});
    }
    const Step send = [&]() -> asio::awaitable<absl::Status> {
      SLIP_CO_ASSIGN_OR_RETURN(const auto refusals, co_await admin_.CommitOffsets(group, offsets, keep));
      for (const RefusedPartition& refusal : refusals) {
        const absl::Status why = admin_.GroupRefusal(group, absl::StrCat("writing group ", group), refusal.error);
        // The coordinator may not know a new topic yet. But nothing brings back one that was deleted.
        if (IsRetriable(why) && metadata().LeaderOf(refusal.partition)) co_return why;
        if (first == KafkaError::kNone && !IsRetriable(why)) first = refusal.error;
      }
      co_return absl::OkStatus();
    };
    asio::awaitable<absl::Status> sent = kind == CommitKind::kGroup ? send() : Persist(send);
    SLIP_CO_RETURN_IF_ERROR(co_await std::move(sent));
  }
  co_return first;
}

asio::awaitable<absl::Status> RestoreTarget::ReadCheckpoints(bool only_if_listed) {
  const Admin::GroupFilter has_checkpoints = [](const ListedGroup& group) {
    return group.group_id == kRestoreCheckpointsGroup;
  };
  if (only_if_listed) {
    const GroupsOfCluster listed = co_await admin_.ListGroups(has_checkpoints);
    if (listed.ids.empty()) co_return listed.incomplete;
  }
  SLIP_CO_ASSIGN_OR_RETURN(Checkpoints all, co_await ReadAllCheckpoints());
  for (auto& [partition, checkpoint] : all) {
    const auto there = metadata().topics.find(partition.topic);
    if (there != metadata().topics.end() && !AreDifferentTopics(checkpoint.target_topic_id, there->second.topic_id))
      checkpoints_[partition] = std::move(checkpoint);
    else if (checkpoint.target_topic_id.IsZero())  // of a deleted topic; its successor has no id to tell them apart
      void_producers_.emplace(partition.topic, checkpoint.producer.producer_id);
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<RestoreTarget::Checkpoints>> RestoreTarget::ReadAllCheckpoints() {
  SLIP_CO_ASSIGN_OR_RETURN(const auto topics, co_await admin_.ReadOffsets(kRestoreCheckpointsGroup));
  Checkpoints all;
  for (const FetchedOffsetsOfTopic& topic : topics)
    for (const FetchedOffset& partition : topic.partitions)
      if (std::optional<RestoreCheckpoint> checkpoint = ParseRestoreCheckpoint(partition.metadata.value_or("")))
        all[{topic.name, partition.partition_index}] = *std::move(checkpoint);
  co_return all;
}

asio::awaitable<absl::StatusOr<std::optional<std::string>>> RestoreTarget::FindBegunByOther(
    std::vector<TopicPartition> partitions) {
  Checkpoints all;
  const Step read = [&]() -> asio::awaitable<absl::Status> {
    SLIP_CO_ASSIGN_OR_RETURN(all, co_await ReadAllCheckpoints());
    co_return absl::OkStatus();
  };
  if (!refuses_checkpoints_) SLIP_CO_RETURN_IF_ERROR(co_await Persist(read));
  std::optional<std::string> topic;
  for (const TopicPartition& partition : partitions) {
    const auto checkpoint = all.find(partition);
    const auto there = metadata().topics.find(partition.topic);
    if (checkpoint == all.end() || there == metadata().topics.end() ||
        AreDifferentTopics(checkpoint->second.target_topic_id, there->second.topic_id))
      continue;
    const int64_t producer = checkpoint->second.producer.producer_id;
    if (!void_producers_.contains({partition.topic, producer})) topic = partition.topic;
  }
  co_return topic;
}

asio::awaitable<absl::Status> RestoreTarget::StoreCheckpoints(Checkpoints checkpoints) {
  while (!refuses_checkpoints_ && !checkpoints.empty()) {
    std::vector<Commit> commits;
    for (const auto& [partition, checkpoint] : checkpoints)
      commits.push_back({partition, checkpoint.next.target, PrintRestoreCheckpoint(checkpoint, checkpoint_bytes_max_)});
    const absl::StatusOr<KafkaError> error =
        co_await CommitOffsets(kRestoreCheckpointsGroup, std::move(commits), CommitKind::kCheckpoints);
    if (absl::IsUnauthenticated(error.status())) co_return error.status();
    if (error.ok() && *error == KafkaError::kNone) break;
    if (error.ok() && *error == KafkaError::kOffsetMetadataTooLarge && std::exchange(checkpoint_bytes_max_, 0) > 0)
      continue;
    RefuseCheckpoints(error.ok() ? admin_.GroupRefusal(kRestoreCheckpointsGroup, "writing checkpoints", *error)
                                 : error.status());
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> RestoreTarget::ReadAppends(bool only_looks) {
  if (refuses_checkpoints_)
    co_return LacksAppendCheckpoints(absl::PermissionDeniedError("it does not show those of restores"));
  const Admin::GroupFilter has_checkpoints = [](const ListedGroup& group) {
    return group.group_id == kAppendCheckpointsGroup;
  };
  const Step read = [&]() -> asio::awaitable<absl::Status> {
    if (only_looks) {
      const GroupsOfCluster listed = co_await admin_.ListGroups(has_checkpoints);
      if (listed.ids.empty()) co_return listed.incomplete;
    }
    SLIP_CO_ASSIGN_OR_RETURN(appends_, co_await ReadPresentAppends());
    co_return absl::OkStatus();
  };
  const absl::Status result = co_await Persist(read);
  co_return absl::IsDataLoss(result) ? result : LacksAppendCheckpoints(result);
}

asio::awaitable<absl::StatusOr<RestoreTarget::Checkpoints>> RestoreTarget::ReadPresentAppends() {
  SLIP_CO_ASSIGN_OR_RETURN(const auto topics, co_await admin_.ReadOffsets(kAppendCheckpointsGroup));
  Checkpoints present;
  for (const FetchedOffsetsOfTopic& topic : topics) {
    const auto there = metadata().topics.find(topic.name);
    if (there == metadata().topics.end()) continue;
    for (const FetchedOffset& partition : topic.partitions) {
      std::optional<RestoreCheckpoint> checkpoint = ParseRestoreCheckpoint(partition.metadata.value_or(""));
      if (!checkpoint || !checkpoint->append)
        co_return absl::DataLossError(absl::StrCat("group ", kAppendCheckpointsGroup, " has a checkpoint of topic ",
                                                   topic.name,
                                                   " that this release cannot read; use the one that wrote it"));
      if (!AreDifferentTopics(checkpoint->target_topic_id, there->second.topic_id))
        present[{topic.name, partition.partition_index}] = *std::move(checkpoint);
    }
  }
  co_return present;
}

// A process that was frozen must not replace the checkpoint of a later append.
asio::awaitable<absl::Status> RestoreTarget::StoreAppends(Checkpoints checkpoints) {
  Checkpoints present;
  const Step read = [&]() -> asio::awaitable<absl::Status> {
    SLIP_CO_ASSIGN_OR_RETURN(present, co_await ReadPresentAppends());
    co_return absl::OkStatus();
  };
  SLIP_CO_RETURN_IF_ERROR(LacksAppendCheckpoints(co_await Persist(read)));
  std::vector<Commit> commits;
  for (const auto& [partition, checkpoint] : checkpoints) {
    const auto now = present.find(partition), before = appends_.find(partition);
    const int64_t own = checkpoint.producer.producer_id,
                  noted = now == present.end() ? own : now->second.producer.producer_id;
    if (noted != own && (before == appends_.end() || before->second.producer.producer_id != noted))
      co_return absl::AlreadyExistsError(absl::StrCat("another append has just begun in topic ", partition.topic,
                                                      "; let it finish, or run this again if it has stopped"));
    commits.push_back({partition, checkpoint.append->counted_to, PrintRestoreCheckpoint(checkpoint, SIZE_MAX)});
  }
  const absl::StatusOr<KafkaError> error =
      co_await CommitOffsets(kAppendCheckpointsGroup, std::move(commits), CommitKind::kCheckpoints);
  if (!error.ok() || *error == KafkaError::kNone) co_return LacksAppendCheckpoints(error.status());
  if (*error == KafkaError::kOffsetMetadataTooLarge)
    co_return absl::FailedPreconditionError(
        "an append needs checkpoints in the target, which refuses their size; set its offset.metadata.max.bytes to the "
        "default of 4096, or restore under another name with --topic-prefix, without --append");
  co_return LacksAppendCheckpoints(admin_.GroupRefusal(kAppendCheckpointsGroup, "writing checkpoints", *error));
}

asio::awaitable<absl::StatusOr<std::set<std::string>>> RestoreTarget::ForgetEmptiedTopics(Checkpoints checkpoints) {
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, checkpoint] : checkpoints) partitions.push_back(partition);
  std::set<std::string> shortened, with_records;
  const Step look = [&]() -> asio::awaitable<absl::Status> {
    const PartitionReader::Offsets starts = co_await reader_.StartsOf(partitions);
    const PartitionReader::Offsets ends = co_await reader_.EndsOf(partitions);
    for (const auto& [partition, checkpoint] : checkpoints) {
      SLIP_CO_ASSIGN_OR_RETURN(const Offset start, starts.at(partition));
      SLIP_CO_ASSIGN_OR_RETURN(const Offset end, ends.at(partition));
      const bool has_lost_log = checkpoint.is_handed_over() && end == start && end < checkpoint.next.target;
      if (start > checkpoint.first || has_lost_log) shortened.insert(partition.topic);
      if (end > start) with_records.insert(partition.topic);
    }
    co_return absl::OkStatus();
  };
  SLIP_CO_RETURN_IF_ERROR(co_await Persist(look));
  for (const auto& [partition, checkpoint] : checkpoints) {
    if (!shortened.contains(partition.topic) || with_records.contains(partition.topic)) continue;
    void_producers_.emplace(partition.topic, checkpoint.producer.producer_id);
    checkpoints_.erase(partition);
  }
  std::set<std::string> partial;
  for (const std::string& topic : shortened)
    if (with_records.contains(topic)) partial.insert(topic);
  co_return partial;
}

void RestoreTarget::RefuseCheckpoints(const absl::Status& why) {
  refuses_checkpoints_ = true;
  Warn(absl::StrCat("this restore cannot be resumed if it is interrupted: ", why.message(),
                    "; allow this client to READ the topics and group ", kRestoreCheckpointsGroup));
}

}  // namespace slipstream
