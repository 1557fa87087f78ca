#include "mirror/topics/purge_follower.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "audit/group_members.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kPurgeInterval{10};
constexpr std::chrono::milliseconds kLookAtGroupPasses{50};

bool HasOffsetIn(const std::vector<FetchedOffsetsOfTopic>& offsets, const std::string& topic) {
  const auto is_committed = [](const FetchedOffset& each) { return each.committed_offset >= Offset{0}; };
  return std::ranges::any_of(offsets, [&](const FetchedOffsetsOfTopic& each) {
    return each.name == topic && std::ranges::any_of(each.partitions, is_committed);
  });
}

}  // namespace

PurgeFollower::PurgeFollower(TaskGroup& owner, const MirrorConfig& config, const MirrorClusters& clusters,
                             const MirroredPartitions& partitions, const PositionNotes& notes,
                             CopyDirections& directions, GroupSync& groups, const MirrorNotices& notice)
    : tasks_(owner),
      config_(config),
      partitions_(partitions),
      notes_(notes),
      directions_(directions),
      groups_(groups),
      notice_(notice),
      source_(owner.io(), config.source.client, clusters.source(), "source"),
      source_groups_(owner.io(), config.source.client, clusters.source(), "source"),
      target_(owner.io(), config.target.client, clusters.target(), "target"),
      pause_(tasks_),
      failure_(notice, "the copies keep records that the source has deleted") {
  tasks_.CloseOnCancel(source_);
  tasks_.CloseOnCancel(source_groups_);
  tasks_.CloseOnCancel(target_);
}

asio::awaitable<void> PurgeFollower::Run() {
  while (!tasks_.cancelled()) {
    co_await pause_.For(kPurgeInterval);
    if (!tasks_.cancelled()) co_await Follow();
  }
}

asio::awaitable<void> PurgeFollower::Follow() {
  std::vector<TopicPartition> names;
  for (const auto& [name, partition] : partitions_)
    if (config_.purged.Matches(name.topic).value_or(false) && partition->is_copied_here()) names.push_back(name);
  if (names.empty()) co_return;
  const PartitionReader::Offsets source_starts = co_await source_.StartsOf(std::move(names));
  Starts starts = Plan(source_starts);
  if (starts.empty()) co_return;
  Holds holds;
  absl::Status result = co_await SpareOriginals(starts, holds);
  if (result.ok() && !starts.empty() && config_.groups.size() > 0) result = co_await SpareGroups(starts, holds);
  if (result.ok() && !tasks_.cancelled()) {
    Report(holds);
    result = co_await Delete(std::move(starts), source_starts);
  }
  if (!tasks_.cancelled() && !IsRetriable(result)) failure_.Note(result);
}

PurgeFollower::Starts PurgeFollower::Plan(const PartitionReader::Offsets& source_starts) const {
  Starts planned;
  for (const auto& [name, start] : source_starts) {
    const auto found = partitions_.find(name);
    if (!start.ok() || found == partitions_.end()) continue;
    const MirroredPartition& partition = *found->second;
    // Only a fetch shows that the source still has the same topic.
    if (partition.state() != MirrorState::kRunning || !partition.knows_lag() || !partition.fetch_refusal.ok()) continue;
    const PositionNote* const note = notes_.FindStored(partition);
    if (note == nullptr || *start == Offset{0}) continue;
    const Offset place = TranslateByNote(*note, std::min(*start, note->next.source)).lowest;
    if (place > Offset{0}) planned[name] = place;
  }
  return planned;
}

asio::awaitable<absl::Status> PurgeFollower::SpareOriginals(Starts& starts, Holds& holds) {
  std::map<std::string, absl::Status> proofs;
  for (const auto& [name, start] : starts) proofs.try_emplace(name.topic);
  for (auto& each : proofs) {
    const std::string copy = config_.names.Of(each.first);
    each.second = co_await directions_.Prove(each.first, copy);
    if (!each.second.ok() && !absl::IsFailedPrecondition(each.second)) co_return each.second;
    if (!each.second.ok()) holds[std::string(each.second.message())].insert(each.first);
  }
  std::erase_if(starts, [&](const auto& each) { return !proofs.at(each.first.topic).ok(); });
  co_return absl::OkStatus();
}

asio::awaitable<void> PurgeFollower::AwaitGroupPass() {
  InterruptibleSleep pause(tasks_);
  const uint64_t begun = groups_.passes_begun();
  groups_.BeginPassSoon();
  while (!tasks_.cancelled() && groups_.passes_done() <= begun) co_await pause.For(kLookAtGroupPasses);
}

// Asks the target, because a group that has moved has nothing to commit, so no commit of the mirror is refused.
asio::awaitable<absl::Status> PurgeFollower::SpareGroups(Starts& starts, Holds& holds) {
  co_await AwaitGroupPass();
  if (!groups_.has_found_all()) co_return absl::FailedPreconditionError("the source does not list all its groups");
  std::set<std::string> names;
  std::map<std::string, const char*> holding;  // groups, and why
  for (const auto& [name, group] : groups_.groups()) {
    names.insert(name);
    if (group.state == GroupState::kFailed) holding[name] = "has offsets that are not copied";
  }
  const Admin::GroupFilter is_wanted = [this](const ListedGroup& group) { return groups_.IsWanted(group); };
  const GroupsWithOffsets there = co_await target_.ReadGroups(is_wanted, names);
  SLIP_CO_RETURN_IF_ERROR(there.incomplete);
  for (const FetchedOffsetsOfGroup& group : there.groups) {
    SLIP_CO_RETURN_IF_ERROR(target_.GroupRefusal(group.group_id, "reading the offsets of a group", group.error_code));
    names.insert(group.group_id);
  }
  SLIP_CO_ASSIGN_OR_RETURN(const std::set<std::string> running, co_await FindGroupsWithMembers(target_, names));
  for (const std::string& name : running) holding[name] = "reads at the target";
  for (const auto& held : holding) {
    SLIP_CO_ASSIGN_OR_RETURN(const auto here, co_await source_groups_.ReadOffsets(held.first));
    const auto moved = std::ranges::find(there.groups, held.first, &FetchedOffsetsOfGroup::group_id);
    std::erase_if(starts, [&](const auto& each) {
      const std::string& topic = each.first.topic;
      const bool is_read = HasOffsetIn(here, topic) ||
                           (moved != there.groups.end() && HasOffsetIn(moved->topics, config_.names.Of(topic)));
      if (is_read) holds[absl::StrCat("group ", held.first, " ", held.second)].insert(topic);
      return is_read;
    });
  }
  for (const FetchedOffsetsOfGroup& group : there.groups) SpareUnread(group, starts, holds);
  co_return absl::OkStatus();
}

void PurgeFollower::SpareUnread(const FetchedOffsetsOfGroup& there, Starts& starts, Holds& holds) const {
  std::map<TopicPartition, Offset> offsets;
  for (const FetchedOffsetsOfTopic& topic : there.topics)
    for (const FetchedOffset& each : topic.partitions)
      if (each.committed_offset >= Offset{0}) offsets[{topic.name, each.partition_index}] = each.committed_offset;
  const auto group = groups_.groups().find(there.group_id);
  const auto is_copied = [&](const TopicPartition& source, Offset offset) {
    return config_.commit_group_offsets && group != groups_.groups().end() && group->second.offsets.contains(source) &&
           group->second.offsets.at(source).target == offset;
  };
  bool has_moved = false;
  std::map<TopicPartition, Offset> unread;  // by the source's names
  for (const auto& [name, start] : starts) {
    const auto partition = partitions_.find(name);
    const auto offset = partition == partitions_.end() ? offsets.end() : offsets.find(partition->second->target);
    if (offset == offsets.end()) continue;
    has_moved = has_moved || !is_copied(name, offset->second);
    if (offset->second < start) unread[name] = offset->second;
  }
  if (!has_moved) return;  // the source has deleted these records under the group too
  for (const auto& [name, offset] : unread) {
    starts[name] = offset;
    holds[absl::StrCat("group ", there.group_id, " has moved to the target, and has not read them")].insert(name.topic);
  }
}

void PurgeFollower::Report(const Holds& holds) {
  for (const auto& [reason, topics] : holds) {
    std::vector<std::string> news;
    for (const std::string& topic : topics)
      if (!reported_[reason].contains(topic)) news.push_back(topic);
    if (news.empty()) continue;
    notice_({.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat(NameSomeTopics(news),
                                  ": the target keeps records that the source has deleted: ", reason)});
  }
  reported_ = holds;
}

asio::awaitable<absl::Status> PurgeFollower::Delete(Starts planned, PartitionReader::Offsets source_starts) {
  absl::Status result;
  while (!planned.empty() && !tasks_.cancelled()) {
    const Starts allowed = Plan(source_starts);  // a partition may have stopped, or begun again, meanwhile
    std::optional<BrokerId> broker;
    std::map<TopicPartition, Offset> starts;
    std::erase_if(planned, [&](const auto& each) {
      if (!allowed.contains(each.first) || each.second == Offset{0}) return true;
      const TopicPartition& target = partitions_.at(each.first)->target;
      const std::optional<PartitionLeader> leader = target_.metadata().LeaderOf(target);
      if (!leader) return true;
      if (broker && *broker != leader->leader) return false;
      broker = leader->leader;
      starts[target] = std::min(each.second, allowed.at(each.first));
      return true;
    });
    if (!broker) break;
    const absl::StatusOr<std::vector<RefusedPartition>> refusals =
        co_await target_.DeleteRecords(*broker, std::move(starts));
    result.Update(refusals.status());
    if (!refusals.ok()) continue;
    for (const RefusedPartition& refused : *refusals)
      if (!IsRetriable(refused.error))
        result.Update(absl::FailedPreconditionError(
            absl::StrCat("the target responds ", KafkaErrorName(refused.error), " for topic ", refused.partition.topic,
                         "; it needs cleanup.policy=delete, and the mirror's user the permission DELETE")));
  }
  co_return result;
}

}  // namespace slipstream
