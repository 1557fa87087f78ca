#include "mirror/groups/group_sync.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "audit/group_members.h"
#include "log/status.h"
#include "mirror/groups/group_rules.h"
#include "mirror/groups/target_place.h"
#include "session/admin/request_parts.h"
#include "session/wire/entry_of.h"

namespace slipstream {
namespace {

constexpr size_t kCommitsMax = 1'000;                      // in one request
constexpr size_t kGroupsAtOnce = 1'000;                    // whose requests overlap
constexpr std::chrono::milliseconds kPassPause{1'000};     // after a pass that was not done, if the interval is longer
constexpr int64_t kCountedOffsetsMax = 100'000;            // pairs lie the nearer to each other the newer they are
constexpr std::chrono::seconds kLookAtTargetInterval{10};  // its groups expire, and people delete those without members
// An offset that does not change is carried again after this time, so that MirrorMaker's checkpoints stay fresh.
constexpr std::chrono::minutes kCarryAgainAfter{10};

}  // namespace

const MirroredGroup::Carried* MirroredGroup::Find(const TopicPartition& partition, Offset source,
                                                  const std::optional<Uuid>& target_topic_id) const {
  const auto carried = offsets.find(partition);
  const bool is_this = carried != offsets.end() && carried->second.source == source &&
                       carried->second.target_topic_id == target_topic_id;
  return is_this ? &carried->second : nullptr;
}

GroupSync::GroupSync(TaskGroup& owner, const MirrorConfig& config, const ClusterMetadata& source,
                     const ClusterMetadata& target, PartitionLookup partitions, MirrorMakerTopics& checkpoints,
                     const std::function<void(const FollowNotice&)>& notice)
    : tasks_(owner),
      config_(config),
      partitions_(std::move(partitions)),
      checkpoints_(checkpoints),
      notice_(notice),
      source_(tasks_, config.source.client, source, "source"),
      target_(tasks_, config.target.client, target, "target"),
      source_records_(tasks_, config.source.client, source, "source"),
      target_records_(tasks_, config.target.client, target, "target"),
      pause_(tasks_),
      failure_(notice, "offsets of consumer groups are not up to date") {
  const auto warn = [this](const std::string& line) {
    notice_({.kind = NoticeKind::kLeader, .severity = NoticeSeverity::kWarning, .text = line});
  };
  source_records_.OnHeldBack(warn);
  target_records_.OnHeldBack(warn);
}

asio::awaitable<void> GroupSync::Run() {
  std::chrono::steady_clock::time_point look_at_target_at;
  while (!tasks_.cancelled()) {
    ++passes_begun_;
    const auto now = std::chrono::steady_clock::now();
    if (std::exchange(begin_soon_, false) || now >= look_at_target_at) {
      look_at_target_at = now + kLookAtTargetInterval;
      if (config_.commit_group_offsets || config_.purged.size() > 0) co_await LookAtTarget();
    }
    GroupsWithOffsets found = co_await ReadGroups();
    const bool are_none = found.groups.empty();
    absl::Status result = co_await SyncGroups(std::move(found.groups));
    if (tasks_.cancelled()) co_return;
    const bool is_done = !IsRetriable(result) && !IsRetriable(found.incomplete);
    if (!found.incomplete.ok()) result = found.incomplete;
    has_found_all_ = found.incomplete.ok();
    if (is_done) passes_done_ = passes_begun_;
    ReportNoGroups(is_done && result.ok() && are_none);
    failure_.Note(result);
    if (begin_soon_) continue;
    co_await pause_.For(is_done ? config_.intervals.groups : std::min(config_.intervals.groups, kPassPause));
  }
}

void GroupSync::ReportNoGroups(bool are_none) {
  const bool is_from_flags = config_.mirror_maker.source.empty();  // a file has a pattern for all groups by default
  if (!std::exchange(lacks_groups_, are_none) && are_none && is_from_flags)
    notice_({.severity = NoticeSeverity::kWarning, .text = "the source has no consumer group of these names"});
}

void GroupSync::ReportExclusions(const std::vector<std::string>& listed) {
  if (std::exchange(listed_groups_, listed.size()) == listed.size()) return;
  if (config_.groups.MatchesAll()) return;  // the default of a file: nobody has asked for an excluded group
  const absl::StatusOr<std::vector<std::string>> sentences =
      config_.groups.ExplainExclusions(listed, config_.groups_exclude, "group");
  if (!sentences.ok()) return;  // the pass reports a pattern that takes too long
  for (const std::string& sentence : *sentences)
    if (exclusions_.insert(sentence).second)
      notice_({.severity = NoticeSeverity::kWarning, .text = absl::StrCat("source: ", sentence)});
}

void GroupSync::ReportShareGroup(const std::string& group) {
  if (!IsWanted({.group_id = group}).value_or(false) || !share_groups_.insert(group).second) return;
  notice_({.severity = NoticeSeverity::kWarning,
           .text = absl::StrCat("share group ", group,
                                " is not copied; set its start at the target with kafka-share-groups")});
}

void GroupSync::BeginPassSoon() {
  begin_soon_ = true;
  pause_.Interrupt();
}

absl::StatusOr<bool> GroupSync::IsWanted(const ListedGroup& group) const { return IsCopiedGroup(group, config_); }

asio::awaitable<GroupsWithOffsets> GroupSync::ReadGroups() {
  const Admin::GroupFilter is_wanted = [this](const ListedGroup& group) { return IsWanted(group); };
  // Asking for a coordinator would make a source without groups create this topic.
  if (!has_asked_target_ && config_.commit_group_offsets && source_.metadata().topics.contains("__consumer_offsets")) {
    const GroupsOfCluster listed = co_await target_.ListGroups(is_wanted);
    expected_.insert(listed.ids.begin(), listed.ids.end());
    has_asked_target_ = !IsRetriable(listed.incomplete);  // else the next pass asks again
  }
  std::vector<std::string> listed;
  const Admin::GroupFilter is_wanted_at_source = [this, &listed](const ListedGroup& group) {
    if (MayBeCopied(group)) listed.push_back(group.group_id);
    if (IsShareGroup(group)) ReportShareGroup(group.group_id);
    return IsWanted(group);
  };
  GroupsWithOffsets found = co_await source_.ReadGroups(is_wanted_at_source, expected_);
  if (found.incomplete.ok()) {
    expected_.clear();
    ReportExclusions(listed);
  }
  for (const FetchedOffsetsOfGroup& group : found.groups) expected_.insert(group.group_id);
  co_return found;
}

// Translating may read records, so it takes one group at a time. The requests to the target overlap.
asio::awaitable<absl::Status> GroupSync::SyncGroups(std::vector<FetchedOffsetsOfGroup> groups) {
  absl::Status result;
  const auto carry = [&](std::string id, std::vector<Commit> commits,
                         absl::Status untranslated) -> asio::awaitable<void> {
    absl::Status carried = co_await Carry(id, std::move(commits));
    if (tasks_.cancelled()) co_return;
    carried.Update(untranslated);
    if (IsRetriable(carried))
      result = carried;
    else if (!carried.ok())
      SetState(id, GroupState::kFailed, std::string(carried.message()));
    else if (groups_.contains(id))  // it has offsets in mirrored topics
      SetStateByTarget(id);
  };
  TaskGroup carries(tasks_);
  std::set<std::string> begun;
  for (const FetchedOffsetsOfGroup& group : groups) {
    // A group that moves may be listed by two brokers.
    if (begun.size() >= kGroupsAtOnce || begun.contains(group.group_id)) {
      co_await carries.WaitForAll();
      begun.clear();
    }
    if (tasks_.cancelled()) break;
    begun.insert(group.group_id);
    std::vector<Commit> commits;
    absl::Status untranslated = co_await TranslateGroup(group, commits);
    carries.Spawn(carry(group.group_id, std::move(commits), std::move(untranslated)));
  }
  co_await carries.WaitForAll();
  co_return tasks_.cancelled() ? absl::CancelledError("closed") : result;
}

asio::awaitable<absl::Status> GroupSync::TranslateGroup(const FetchedOffsetsOfGroup& group,
                                                        std::vector<Commit>& commits) {
  SLIP_CO_RETURN_IF_ERROR(source_.GroupRefusal(group.group_id, "reading the group's offsets", group.error_code));
  absl::Status untranslated;
  for (const FetchedOffsetsOfTopic& topic : group.topics) {
    for (const FetchedOffset& fetched : topic.partitions) {
      if (fetched.error_code != KafkaError::kNone || fetched.committed_offset.value < 0) continue;
      const TopicPartition name{topic.name, fetched.partition_index};
      const MirroredPartition* const partition = partitions_.find(name);  // may be gone after a co_await
      if (partition == nullptr || partition->state() != MirrorState::kRunning) continue;
      const TopicPartition target = partition->target;
      groups_[group.group_id].topics.insert(topic.name);
      const absl::StatusOr<std::optional<MirroredGroup::Carried>> translated =
          co_await Translate(*partition, fetched, groups_[group.group_id]);
      if (!translated.ok()) untranslated = Annotate(translated.status(), name.ToString());
      if (!translated.ok() || !*translated) continue;
      commits.push_back({name, target, **translated});
      checkpoints_.Add({group.group_id, target, (*translated)->source, (*translated)->target});
    }
  }
  co_return untranslated;
}

asio::awaitable<absl::Status> GroupSync::Carry(std::string group, std::vector<Commit> commits) {
  if (!commits.empty() && config_.commit_group_offsets) {
    const absl::Status checked = co_await LeaveOutOlder(group, commits);
    if (!checked.ok()) co_return checked;
    if (!commits.empty()) co_return co_await Store(group, std::move(commits));
  }
  NoteCarried(group, commits);
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<std::optional<MirroredGroup::Carried>>> GroupSync::Translate(
    const MirroredPartition& partition, const FetchedOffset& committed, const MirroredGroup& group) {
  // A group may be ahead of the copy. It then gets the end of the copy, and more at a later pass.
  const Offset source = std::min(committed.committed_offset, partition.copied_to);
  MirroredGroup::Carried carried{
      .source = source, .target = {}, .highest = {}, .target_topic_id = partition.target_topic_id};
  const int64_t not_read = partition.copied_to - source;  // `partition` may be gone after a co_await
  const Offset target_end = partition.target_end;
  const auto to = [&](Offset target, Offset highest) {
    carried.target = target;
    carried.highest = source == committed.committed_offset ? highest : target + (committed.committed_offset - source);
    if (source == committed.committed_offset)
      carried.metadata = MetadataAtTarget(committed.metadata.value_or(""), target_end - target == not_read);
    return carried;
  };
  const std::optional<Offset> exact = partition.offsets.Translate(source);
  const MirroredGroup::Carried* const before = group.Find(partition.source, source, partition.target_topic_id);
  if (before != nullptr && exact.value_or(before->target) == before->target) {  // else the copy has jumped since
    if (!before->may_be_lost && std::chrono::steady_clock::now() - before->at < kCarryAgainAfter)
      co_return std::nullopt;
    co_return to(before->target, before->highest);
  }
  if (exact) co_return to(*exact, *exact);
  std::optional<NotedPlace> noted;
  if (const std::optional<PositionNote> note = partitions_.note_of(partition)) noted = TranslateByNote(*note, source);
  const PlaceSearch search{source_records_, target_records_, partition.source, partition.target, kCountedOffsetsMax};
  SLIP_CO_ASSIGN_OR_RETURN(const TargetPlace place, co_await FindTargetPlace(search, source, noted));
  if (place.is_exact) co_return to(place.offset, place.offset);
  if (noted && !noted->before && place.offset < noted->highest) {
    // Before the oldest note, as after a failback, only the group's next record gives a useful bound.
    SLIP_CO_ASSIGN_OR_RETURN(
        const std::optional<Offset> next,
        co_await FindNextRecord(search.source, search.at_source, source, search.target, search.at_target, *noted));
    if (next) co_return to(place.offset, std::clamp(*next, place.offset, noted->highest));
  }
  co_return to(place.offset, noted ? noted->highest : std::max(place.offset, target_end));
}

asio::awaitable<void> GroupSync::LookAtTarget() {
  const Admin::GroupFilter is_wanted = [this](const ListedGroup& group) { return IsWanted(group); };
  const GroupsWithOffsets found = co_await target_.ReadGroups(is_wanted, std::set<std::string>());
  absl::Status asked = found.incomplete;
  std::set<std::string> listed;
  for (const FetchedOffsetsOfGroup& group : found.groups) {
    listed.insert(group.group_id);
    if (group.error_code == KafkaError::kNone) at_target_[group.group_id].TakeOffsets(group.topics);
    asked.Update(target_.GroupRefusal(group.group_id, "reading the group's offsets", group.error_code));
  }
  if (found.incomplete.ok())
    std::erase_if(at_target_, [&](const auto& group) { return !listed.contains(group.first); });
  for (auto& [id, group] : groups_)
    for (auto& [name, carried] : group.offsets)
      if (const MirroredPartition* const partition = partitions_.find(name))
        carried.may_be_lost =
            config_.commit_group_offsets && (!listed.contains(id) || at_target_[id].Find(partition->target) == nullptr);
  absl::StatusOr<std::set<std::string>> running = std::set<std::string>();
  if (!listed.empty()) running = co_await FindGroupsWithMembers(target_, listed);
  if (running.ok())
    for (const std::string& id : listed) at_target_[id].has_members = running->contains(id);
  asked.Update(running.status());
  knows_target_ = asked.ok() || absl::IsUnimplemented(asked);
}

const MirroredPartition* GroupSync::FindCopy(const TopicPartition& source,
                                             const MirroredGroup::Carried& carried) const {
  const MirroredPartition* const partition = partitions_.find(source);
  const bool is_copy = partition != nullptr && partition->state() == MirrorState::kRunning &&
                       partition->target_topic_id == carried.target_topic_id;
  return is_copy ? partition : nullptr;
}

std::vector<std::string> GroupSync::MovedGroups(const std::string& topic) const {
  const std::string copy = config_.names.Of(topic);
  std::vector<std::string> moved;
  for (const auto& [id, there] : at_target_)
    if (HasMoved(id, topic, copy)) moved.push_back(id);
  return moved;
}

bool GroupSync::HasMoved(const std::string& group, const std::string& topic, const std::string& copy) const {
  const auto there = at_target_.find(group);
  if (there == at_target_.end()) return false;
  const auto& [offsets, has_members] = there->second;
  const MirroredGroup unknown;
  const MirroredGroup& mirrored = groups_.contains(group) ? groups_.at(group) : unknown;
  // Its members may keep the mirror from carrying any offset.
  if (has_members && mirrored.topics.contains(topic)) return true;
  for (auto each = offsets.lower_bound({copy, 0}); each != offsets.end() && each->first.topic == copy; ++each) {
    if (has_members) return true;
    const GroupAtTarget::Committed& committed = each->second;
    const auto carried = mirrored.offsets.find({topic, each->first.partition});
    if (carried == mirrored.offsets.end() || FindCopy(carried->first, carried->second) == nullptr) {
      // Another mirror may carry it, as long as the source has the group.
      if (committed.has_leader_epoch || (committed.has_changed && !expected_.contains(group))) return true;
    } else if (committed.offset != carried->second.target) {
      if (committed.has_leader_epoch || committed.has_changed || committed.offset > carried->second.highest)
        return true;
    }
  }
  return false;
}

void GroupSync::SetStateByTarget(const std::string& group) {
  const GroupAtTarget& there = at_target_[group];
  if (there.has_members)
    return SetState(group, GroupState::kActiveAtTarget,
                    "it reads at the target now, and commits its own offsets there");
  for (const auto& [name, carried] : groups_[group].offsets) {
    const MirroredPartition* const partition = FindCopy(name, carried);
    const GroupAtTarget::Committed* const committed = partition == nullptr ? nullptr : there.Find(partition->target);
    if (committed != nullptr && committed->offset > carried.highest)
      return SetState(group, GroupState::kAhead,
                      absl::StrCat("it is ahead at the target, and would skip records of ", partition->target.topic,
                                   "; unless it has moved already, delete its offsets there"));
  }
  SetState(group, GroupState::kSynced);
}

asio::awaitable<absl::Status> GroupSync::LeaveOutOlder(std::string group, std::vector<Commit>& commits) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto topics, co_await target_.ReadOffsets(group));
  GroupAtTarget& at_target = at_target_[group];
  at_target.TakeOffsets(topics);
  MirroredGroup& mirrored = groups_[group];
  std::erase_if(commits, [&](const Commit& commit) {
    const GroupAtTarget::Committed* const there = at_target.Find(commit.target);
    // Carried before: somebody may have reset the group at the target since.
    const MirroredGroup::Carried* const before =
        mirrored.Find(commit.source, commit.offsets.source, commit.offsets.target_topic_id);
    const bool is_known = before != nullptr && before->target == commit.offsets.target;
    const bool is_older = there != nullptr && (is_known || commit.offsets.target <= there->offset);
    if (is_older) mirrored.offsets[commit.source] = commit.offsets;  // not looked for again
    return is_older;
  });
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> GroupSync::Store(std::string group, std::vector<Commit> commits) {
  // The coordinator writes a request as one batch, which has a maximum size.
  for (std::vector<Commit>& some : DivideAmongRequests(std::move(commits), kCommitsMax)) {
    absl::StatusOr<KafkaError> error = co_await StoreSome(group, some);
    if (error.ok() && *error == KafkaError::kOffsetMetadataTooLarge) {
      for (Commit& commit : some) commit.offsets.metadata.clear();
      error = co_await StoreSome(group, some);
    }
    if (!error.ok()) co_return error.status();
    GroupAtTarget& at_target = at_target_[group];
    if (IsForMembersOnly(*error)) {
      at_target.has_members = true;
      co_return absl::OkStatus();
    }
    if (*error != KafkaError::kNone) co_return target_.GroupRefusal(group, "storing the group's offsets", *error);
    at_target.has_members = false;
    for (const Commit& commit : some) at_target.NoteWritten(commit.target, commit.offsets.target);
    NoteCarried(group, some);
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<KafkaError>> GroupSync::StoreSome(const std::string& group,
                                                                 const std::vector<Commit>& commits) {
  std::vector<OffsetCommitTopic> offsets;
  for (const Commit& commit : commits)
    EntryOf(commit.target.topic, offsets)
        .partitions.push_back({.partition_index = commit.target.partition,
                               .committed_offset = commit.offsets.target,
                               .committed_metadata = commit.offsets.metadata});
  SLIP_CO_ASSIGN_OR_RETURN(const auto refused, co_await target_.CommitOffsets(group, std::move(offsets)));
  co_return refused.empty() ? KafkaError::kNone : refused.front().error;
}

void GroupSync::NoteCarried(const std::string& group, const std::vector<Commit>& commits) {
  for (const Commit& commit : commits) groups_[group].offsets[commit.source] = commit.offsets;
}

void GroupSync::SetState(const std::string& group, GroupState state, std::string reason) {
  MirroredGroup& mirrored = groups_[group];
  const bool is_new = mirrored.since == std::chrono::system_clock::time_point{};
  if (!is_new && mirrored.state == state && mirrored.reason == reason) return;
  const bool was_trouble = mirrored.state == GroupState::kFailed && !is_new;
  mirrored.state = state;
  mirrored.reason = std::move(reason);
  mirrored.since = std::chrono::system_clock::now();
  if (state == GroupState::kSynced && !was_trouble) return;
  notice_({.severity = state == GroupState::kFailed ? NoticeSeverity::kError : NoticeSeverity::kInfo,
           .text = absl::StrCat(
               "the offsets of group ", group,
               state == GroupState::kSynced ? " are copied again" : " are not all copied: ", mirrored.reason),
           .ends_trouble = was_trouble});
}

}  // namespace slipstream
