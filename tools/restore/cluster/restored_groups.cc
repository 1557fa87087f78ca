#include "tools/restore/cluster/restored_groups.h"

#include <absl/strings/str_cat.h>

#include <map>
#include <utility>
#include <vector>

#include "audit/group_members.h"
#include "log/base/status.h"
#include "session/admin/ask_at_once.h"
#include "session/admin/request_parts.h"
#include "session/wire/error_status.h"
#include "tools/mirror/groups/commit_rules.h"
#include "tools/restore/cluster/record_restore.h"

namespace slipstream {
namespace {

constexpr size_t kRestoredGroupsAtOnce = 2'500;

struct GroupCommits {
  StoredNotes commits;
  std::vector<RestoredPartition*> partitions;
};

std::map<std::string, GroupCommits> CommitsByGroup(RestoredPartitions& partitions) {
  std::map<std::string, GroupCommits> groups;
  for (auto& [name, partition] : partitions) {
    const RestoreCheckpoint& checkpoint = partition.checkpoint;
    if (checkpoint.step != RestoreStep::kConfigured) continue;
    for (const RestoredCommit& commit : partition.commits) {
      if (!commit.is_chosen || !checkpoint.LacksGroup(commit.group)) continue;
      const Offset place = partition.PlaceOf(commit.offset);
      const bool keeps_distances = checkpoint.next.target - place == checkpoint.next.source - commit.offset;
      groups[commit.group].commits[partition.copy.target] = {place, MetadataAtTarget(commit.metadata, keeps_distances)};
      groups[commit.group].partitions.push_back(&partition);
    }
  }
  return groups;
}

void NoteGroupAsSet(const std::string& group, RestoredPartition& partition) {
  std::optional<std::set<uint32_t>>& unset = partition.checkpoint.unset_groups;
  if (!unset) {
    unset.emplace();
    for (const RestoredCommit& commit : partition.commits) unset->insert(HashOfWords(commit.group));
  }
  unset->erase(HashOfWords(group));
  partition.is_checkpoint_stored = false;
}

asio::awaitable<absl::Status> TryToCommitGroup(RestoreTarget& target, const std::string& group, StoredNotes& commits) {
  const absl::Status committed = co_await target.CommitOffsets(group, commits);
  if (KafkaErrorOf(committed) != KafkaError::kOffsetMetadataTooLarge) co_return committed;

  for (auto& [partition, commit] : commits) commit.text.clear();
  co_return co_await target.CommitOffsets(group, commits);
}

void ReportRefusedGroup(const RestoreTarget& target, const std::string& group, const absl::Status& refusal) {
  const absl::string_view why = IsForMembersOnly(KafkaErrorOf(refusal))
                                    ? "it has members now; stop the consumers, and run this again"
                                    : refusal.message();
  target.notice()({.severity = NoticeSeverity::kError,
                   .text = absl::StrCat("the offsets of group ", group, " are not restored: ", why)});
}

}  // namespace

asio::awaitable<absl::StatusOr<std::set<std::string>>> FindGroupsWithMembers(RestoreTarget& target,
                                                                             std::set<std::string> groups) {
  std::set<std::string> with_members;
  const RestoreTarget::Step find = [&]() -> asio::awaitable<absl::Status> {
    SLIP_CO_ASSIGN_OR_RETURN(with_members, co_await FindGroupsWithMembers(target.admin(), groups));
    co_return absl::OkStatus();
  };
  if (!groups.empty()) SLIP_CO_RETURN_IF_ERROR(co_await target.Persist(find));
  co_return with_members;
}

asio::awaitable<absl::StatusOr<RestoredGroups>> RestoreGroups(RestoreTarget& target, RestoredPartitions& partitions) {
  RestoredGroups result;
  std::map<std::string, GroupCommits> groups = CommitsByGroup(partitions);
  const auto restore = [&](const std::string& group) -> asio::awaitable<absl::Status> {
    GroupCommits& of_group = groups.at(group);
    const absl::Status committed = co_await TryToCommitGroup(target, group, of_group.commits);
    if (IsRetriable(committed)) co_return committed;
    if (committed.ok()) {
      ++result.set;
      for (RestoredPartition* const partition : of_group.partitions) NoteGroupAsSet(group, *partition);
    } else {
      ++result.refused;
      ReportRefusedGroup(target, group, committed);
    }
    groups.erase(group);
    co_return absl::OkStatus();
  };
  const RestoreTarget::Step restore_all = [&]() -> asio::awaitable<absl::Status> {
    std::vector<std::string> left;
    for (const auto& [group, of_group] : groups) left.push_back(group);
    std::vector<std::vector<std::string>> parts = DivideAmongRequests(std::move(left), kRestoredGroupsAtOnce);
    absl::Status unavailable;
    for (std::vector<std::string>& some : parts) {
      const absl::Status restored = co_await AskAtOnce(target.admin().io(), std::move(some), restore);
      unavailable.Update(restored);
      SLIP_CO_RETURN_IF_ERROR(
          co_await StoreChangedCheckpoints(target, partitions));  // their consumers may start at once
    }
    co_return unavailable;
  };
  SLIP_CO_RETURN_IF_ERROR(co_await target.Persist(restore_all));
  co_return result;
}

void NoteMissingOffsets(const std::vector<GroupFacts>& groups, RestoredPartitions& partitions) {
  std::map<TopicPartition, RestoreCheckpoint*> checkpoints;
  for (auto& [name, partition] : partitions) checkpoints[partition.copy.target] = &partition.checkpoint;
  for (const GroupFacts& group : groups) {
    if (!group.copy_read.ok() || group.runs_at_copy.value_or(false)) continue;
    for (const AuditedOffset& offset : *group.offsets)
      if (auto& unset = checkpoints.at(offset.partition)->unset_groups; !offset.copy && unset)
        unset->insert(HashOfWords(group.name));
  }
}

}  // namespace slipstream
