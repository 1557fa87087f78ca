#include "tools/mirror/groups/group_carrier.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "audit/group_members.h"
#include "log/base/status.h"
#include "session/admin/ask_at_once.h"
#include "session/admin/request_parts.h"
#include "session/wire/entry_of.h"
#include "tools/copies/notes/note_store.h"
#include "tools/mirror/group_rules.h"
#include "tools/mirror/groups/commit_rules.h"
#include "tools/mirror/groups/offset_meaning.h"

namespace slipstream {
namespace {

constexpr size_t kCommitsMax = 1'000;  // in one request: the coordinator writes it as one batch

// Returns true if the copy may have a record below this offset that the source has too.
bool MaySkipRecords(const MirroredPartition& partition, Offset offset) {
  if (partition.source_start < Offset{0}) return false;  // the first response tells
  const Offset start = std::min(partition.source_start, partition.copied_to);
  if (const std::optional<Offset> exact = partition.offsets.Translate(start)) return offset > *exact;
  // Each offset of the source takes at most one of the target.
  return offset > std::max(Offset{0}, partition.target_end + -(partition.copied_to - start));
}

}  // namespace

GroupCarrier::GroupCarrier(TaskGroup& owner, const MirrorConfig& config, const ClusterMetadata& target,
                           const CopyLookup& copies, MirroredGroups& groups)
    : io_(owner.io()),
      config_(config),
      copies_(copies),
      groups_(groups),
      admin_(owner, config.target.client, target, "target") {}

asio::awaitable<absl::Status> GroupCarrier::Carry(const std::string& group, std::vector<GroupCommit> commits) {
  if (commits.empty()) co_return absl::OkStatus();
  if (!config_.commit_group_offsets) {
    MirroredGroup& mirrored = groups_[group];
    for (const GroupCommit& commit : commits) mirrored.offsets[commit.source] = commit.offsets;
    co_return absl::OkStatus();
  }
  SLIP_CO_RETURN_IF_ERROR(co_await LeaveOutOlder(group, commits));
  const std::optional<std::string> foreign = LeaveOutForeign(group, commits);
  if (!commits.empty()) {
    SLIP_CO_RETURN_IF_ERROR(co_await NoteTakenOver(group, commits.front()));
    at_target_[group].written_in_look = std::numeric_limits<uint64_t>::max();
    const absl::Status stored = co_await Store(group, std::move(commits));
    at_target_[group].written_in_look = looks_;
    SLIP_CO_RETURN_IF_ERROR(stored);
  }
  if (foreign) co_return co_await ReportForeign(group, *foreign);
  co_return absl::OkStatus();
}

std::optional<std::string> GroupCarrier::LeaveOutForeign(const std::string& group,
                                                         std::vector<GroupCommit>& commits) const {
  const GroupAtTarget& at_target = at_target_.at(group);
  const auto is_foreign = [&](const GroupCommit& commit) {
    const GroupAtTarget::Committed* const there = at_target.Find(commit.target);
    const MirroredPartition* const partition = copies_.find(commit.source);
    const Offset failover_end = partition == nullptr ? Offset() : copies_.failover_end(*partition);
    return there != nullptr && there->offset > failover_end &&
           at_target.IsOfConsumer(*there, failover_end >= Offset{0});
  };
  const auto first = std::ranges::find_if(commits, is_foreign);
  if (first == commits.end() || std::ranges::contains(config_.groups.LiteralGroupNames(), group)) return std::nullopt;

  std::string topic = first->target.topic;
  std::erase_if(commits, is_foreign);
  return topic;
}

asio::awaitable<absl::Status> GroupCarrier::NoteTakenOver(const std::string& group, const GroupCommit& commit) {
  const GroupAtTarget& at_target = at_target_[group];
  const MirroredPartition* const partition = copies_.find(commit.source);
  const bool is_failback = partition != nullptr && copies_.failover_end(*partition) >= Offset{0};
  if (!at_target.had_members || at_target.has_members || at_target.is_taken_over || is_failback)
    co_return absl::OkStatus();

  NoteStore store(admin_);
  StoredNotes note = {{commit.target, StoredNote()}};
  const WrittenNotes written = co_await store.Write(TakenOverGroup(group), std::move(note));
  if (IsRetriable(written.status())) co_return written.status();
  at_target_[group].is_taken_over = true;  // after a refusal, the next run reports the group
  co_return absl::OkStatus();
}

// Kafka keeps the protocol of a group whose members have left. Some other brokers name one for every group, even for
// the mirror's checkpoints.
void GroupCarrier::NoteFormerMembers(const std::vector<ListedGroup>& listed) {
  const bool tells = std::ranges::any_of(listed, [](const ListedGroup& group) {
    return group.group_id.starts_with(kPositionsGroups) && group.protocol_type.empty();
  });
  for (const ListedGroup& group : listed) {
    absl::string_view id = group.group_id;
    const bool is_note = absl::ConsumePrefix(&id, kTakenOverGroups);
    const auto there = at_target_.find(std::string(id));
    if (there == at_target_.end()) continue;
    there->second.is_taken_over |= is_note;
    there->second.had_members |= tells && !is_note && !group.protocol_type.empty();
  }
}

asio::awaitable<absl::Status> GroupCarrier::ReportForeign(const std::string& group, std::string topic) {
  if (HasMembers(group)) co_return absl::OkStatus();
  const std::set<std::string> asked = {group};
  SLIP_CO_ASSIGN_OR_RETURN(const std::set<std::string> running, co_await FindGroupsWithMembers(admin_, asked));
  at_target_[group].NoteMembers(!running.empty());
  if (!running.empty()) co_return absl::OkStatus();

  co_return WithAdvice(absl::FailedPreconditionError(absl::StrCat("consumers at the target have their own offsets in ",
                                                                  topic, ", and would skip records")),
                       "to replace their offsets, add this group's exact name to the mirror's groups; to keep them, "
                       "leave the group out");
}

asio::awaitable<absl::Status> GroupCarrier::LeaveOutOlder(const std::string& group, std::vector<GroupCommit>& commits) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto topics, co_await admin_.ReadOffsets(group));
  GroupAtTarget& at_target = at_target_[group];
  at_target.TakeOffsets(topics);
  MirroredGroup& mirrored = groups_[group];
  std::erase_if(commits, [&](const GroupCommit& commit) {
    const GroupAtTarget::Committed* const there = at_target.Find(commit.target);
    if (there == nullptr) return false;
    if (commit.is_rewind && IsWrittenForLater(group, commit, commit.committed)) return false;
    if (commit.replaces_metadata && there->offset == commit.offsets.target && !there->has_leader_epoch &&
        there->metadata_hash != commit.offsets.metadata_hash)
      return false;
    // Carried before: somebody may have reset the group at the target since.
    const MirroredGroup::Carried* const before = mirrored.offsets.Find(commit.source);
    const bool is_known =
        before != nullptr &&
        before->IsFor(commit.offsets.source, commit.offsets.source_topic_id, commit.offsets.target_topic_id) &&
        before->target == commit.offsets.target;
    const bool is_older = is_known || commit.offsets.target <= there->offset;
    if (is_older) mirrored.offsets[commit.source] = commit.offsets;  // not looked for again
    return is_older;
  });
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> GroupCarrier::Store(const std::string& group, std::vector<GroupCommit> commits) {
  std::vector<std::vector<GroupCommit>> parts = DivideAmongRequests(std::move(commits), kCommitsMax);
  GroupAtTarget& at_target = at_target_[group];  // a look keeps it while it is written
  bool has_members = false;
  const auto store = [&](std::vector<GroupCommit>* some) -> asio::awaitable<absl::Status> {
    SLIP_CO_ASSIGN_OR_RETURN(const KafkaError error, co_await StoreSome(group, *some));
    if (IsForMembersOnly(error)) {
      has_members = true;
      at_target.NoteMembers(true);
      co_return absl::OkStatus();
    }
    if (error != KafkaError::kNone) co_return admin_.GroupRefusal(group, "storing the group's offsets", error);
    MirroredGroup& mirrored = groups_[group];
    for (const GroupCommit& commit : *some) {
      at_target.NoteWritten(commit.target, commit.offsets.target, {commit.offsets.source_topic_id, commit.committed});
      mirrored.offsets[commit.source] = commit.offsets;
    }
    at_target.NoteMembers(has_members);
    co_return absl::OkStatus();
  };
  if (parts.size() == 1) co_return co_await store(&parts.front());
  std::vector<std::vector<GroupCommit>*> all;
  for (std::vector<GroupCommit>& some : parts) all.push_back(&some);
  co_return co_await AskAtOnce(io_, std::move(all), store);
}

asio::awaitable<absl::StatusOr<KafkaError>> GroupCarrier::StoreSome(const std::string& group,
                                                                    std::vector<GroupCommit>& commits) {
  SLIP_CO_ASSIGN_OR_RETURN(const KafkaError error, co_await Send(group, commits));
  if (error != KafkaError::kOffsetMetadataTooLarge) co_return error;
  for (GroupCommit& commit : commits) commit.metadata.clear();
  co_return co_await Send(group, commits);
}

asio::awaitable<absl::StatusOr<KafkaError>> GroupCarrier::Send(const std::string& group,
                                                               const std::vector<GroupCommit>& commits) {
  std::vector<OffsetCommitTopic> offsets;
  for (const GroupCommit& commit : commits)
    EntryOf(commit.target.topic, offsets)
        .partitions.push_back({.partition_index = commit.target.partition,
                               .committed_offset = commit.offsets.target,
                               .committed_metadata = commit.metadata});
  SLIP_CO_ASSIGN_OR_RETURN(const auto refused, co_await admin_.CommitOffsets(group, std::move(offsets)));
  co_return refused.empty() ? KafkaError::kNone : refused.front().error;
}

asio::awaitable<GroupsOfCluster> GroupCarrier::ListGroups() {
  const Admin::GroupFilter is_wanted = [this](const ListedGroup& group) { return IsCopiedGroup(group, config_); };
  co_return co_await admin_.ListGroups(is_wanted);
}

asio::awaitable<void> GroupCarrier::Look() {
  const uint64_t look = ++looks_;
  // The response may be older than that commit, which would then count as a change by somebody else.
  const auto is_written_since = [this, look](const std::string& id) {
    const auto there = at_target_.find(id);
    return there != at_target_.end() && there->second.written_in_look >= look;
  };
  std::vector<ListedGroup> all;
  const Admin::GroupFilter is_wanted = [&](const ListedGroup& group) {
    all.push_back(group);
    return IsCopiedGroup(group, config_);
  };
  const GroupsWithOffsets found = co_await admin_.ReadGroups(is_wanted, std::set<std::string>());
  absl::Status asked = found.incomplete;
  std::set<std::string> listed;
  OffsetTurns turns;
  for (const FetchedOffsetsOfGroup& group : found.groups) {
    listed.insert(group.group_id);
    if (group.error_code == KafkaError::kNone && !is_written_since(group.group_id))
      at_target_[group.group_id].TakeOffsets(group.topics);
    asked.Update(admin_.GroupRefusal(group.group_id, "reading the group's offsets", group.error_code));
    if (turns.IsOverAfter(CountOffsets(group))) co_await LetOthersRun();
  }
  if (found.incomplete.ok())
    std::erase_if(at_target_,
                  [&](const auto& group) { return !listed.contains(group.first) && !is_written_since(group.first); });
  NoteFormerMembers(all);
  for (auto& each : groups_) {  // none is removed during a look
    if (!config_.commit_group_offsets || is_written_since(each.first)) continue;
    NoteLostOffsets(each.second, listed.contains(each.first) ? &at_target_[each.first] : nullptr);
    if (turns.IsOverAfter(each.second.offsets.Count())) co_await LetOthersRun();
  }
  absl::StatusOr<std::set<std::string>> running = std::set<std::string>();
  if (!listed.empty()) running = co_await FindGroupsWithMembers(admin_, listed);
  if (running.ok())
    for (const std::string& id : listed) at_target_[id].NoteMembers(running->contains(id));
  asked.Update(running.status());
  knows_target_ = asked.ok() || absl::IsUnimplemented(asked);
}

void GroupCarrier::NoteLostOffsets(MirroredGroup& group, const GroupAtTarget* there) const {
  for (auto& [topic, offsets] : group.offsets.topics()) {
    TopicPartition name{topic, 0};
    for (auto& [index, carried] : offsets) {
      name.partition = index;
      if (const MirroredPartition* const partition = copies_.find(name))
        carried.may_be_lost = there == nullptr || there->Find(partition->target) == nullptr;
    }
  }
}

const MirroredPartition* GroupCarrier::FindCopy(const TopicPartition& source,
                                                const MirroredGroup::Carried& carried) const {
  const MirroredPartition* const partition = copies_.find(source);
  const bool is_copy = partition != nullptr && partition->state() == MirrorState::kRunning &&
                       partition->target_topic_id == carried.target_topic_id;
  return is_copy ? partition : nullptr;
}

bool GroupCarrier::HasMembers(const std::string& group) const {
  const auto there = at_target_.find(group);
  return there != at_target_.end() && there->second.has_members;
}

bool GroupCarrier::IsWrittenForLater(const std::string& group, const GroupCommit& commit, Offset committed) const {
  const auto there = at_target_.find(group);
  return there != at_target_.end() &&
         there->second.IsWrittenForLater(commit.target, {commit.offsets.source_topic_id, committed});
}

std::optional<std::string> GroupCarrier::FindTopicAhead(const FetchedOffsetsOfGroup& at_source) const {
  const std::string& group = at_source.group_id;
  const auto there = at_target_.find(group);
  if (there == at_target_.end()) return std::nullopt;
  for (const auto& [topic, offsets] : groups_.at(group).offsets.topics()) {
    TopicPartition name{topic, 0};
    for (const auto& [index, carried] : offsets) {
      name.partition = index;
      const MirroredPartition* const partition = FindCopy(name, carried);
      if (partition == nullptr) continue;
      const GroupAtTarget::Committed* const committed = there->second.Find(partition->target);
      if (committed != nullptr && committed->offset > carried.highest) return partition->target.topic;
    }
  }
  return FindTopicWithLeftover(at_source, there->second);
}

std::optional<std::string> GroupCarrier::FindTopicWithLeftover(const FetchedOffsetsOfGroup& at_source,
                                                               const GroupAtTarget& there) const {
  std::map<absl::string_view, std::vector<int32_t>> committed;  // the partitions with an offset at the source
  for (const FetchedOffsetsOfTopic& topic : at_source.topics)
    for (const FetchedOffset& offset : topic.partitions)
      if (offset.committed_offset >= Offset{0} || offset.error_code != KafkaError::kNone)
        committed[topic.name].push_back(offset.partition_index);
  const bool is_at_source = !committed.empty();

  for (const auto& [copy, offsets] : there.offsets.topics()) {
    const std::optional<std::string> topic = FindOriginal(at_source.group_id, copy);
    if (!topic) continue;
    const auto found = committed.find(*topic);
    const bool reads_topic = found != committed.end();
    if (reads_topic) std::ranges::sort(found->second);
    for (const auto& [index, offset] : offsets) {
      if (reads_topic && std::ranges::binary_search(found->second, index)) continue;
      const MirroredPartition* const partition = copies_.find({*topic, index});
      if (partition == nullptr || partition->state() != MirrorState::kRunning) continue;
      const OffsetMeaning meaning = MeaningOf({.skips_records = MaySkipRecords(*partition, offset.offset),
                                               .has_leader_epoch = offset.has_leader_epoch,
                                               .is_group_at_source = is_at_source,
                                               .reads_topic_at_source = reads_topic});
      if (meaning == OffsetMeaning::kLeftover) return copy;
    }
  }
  return std::nullopt;
}

std::optional<std::string> GroupCarrier::FindOriginal(const std::string& group, const std::string& copy) const {
  const auto is_original = [&](const std::string& topic) {
    const MirroredPartition* const first = copies_.find({topic, 0});
    return first != nullptr && first->target.topic == copy;
  };
  if (std::optional<std::string> topic = config_.names.WithoutPrefix(copy); topic && is_original(*topic)) return topic;
  // A rule of --rename cannot be reversed.
  const std::set<std::string>& read = groups_.at(group).topics;
  const auto found = std::ranges::find_if(read, is_original);
  return found == read.end() ? std::nullopt : std::optional(*found);
}

GroupsByTopic GroupCarrier::MovedGroups(const std::set<std::string>& topics,
                                        const std::set<std::string>& at_source) const {
  std::multimap<std::string, std::string> originals;  // by the names of their copies
  for (const std::string& topic : topics) originals.emplace(config_.names.Of(topic), topic);
  GroupsByTopic moved;
  for (const auto& [id, there] : at_target_) {
    const auto found = groups_.find(id);
    const MirroredGroup* const group = found == groups_.end() ? nullptr : &found->second;
    const bool is_at_source = at_source.contains(id);
    std::set<std::string> read;
    if (there.has_members && group != nullptr) read = group->topics;  // its members may keep out all carried offsets
    for (const auto& [copy, offsets] : there.offsets.topics()) {
      for (auto [original, end] = originals.equal_range(copy); original != end; ++original) {
        const std::string& topic = original->second;
        const auto is_own = [&](const auto& offset) {
          return IsOwnOffset(group, {topic, offset.first}, offset.second, is_at_source);
        };
        if (there.has_members || std::any_of(offsets.begin(), offsets.end(), is_own)) read.insert(topic);
      }
    }
    for (const std::string& topic : read)
      if (topics.contains(topic)) moved[topic].push_back(id);
  }
  return moved;
}

bool GroupCarrier::IsOwnOffset(const MirroredGroup* group, const TopicPartition& source,
                               const GroupAtTarget::Committed& committed, bool is_at_source) const {
  const MirroredGroup::Carried* const carried = group == nullptr ? nullptr : group->offsets.Find(source);
  // Another mirror may carry it, as long as the source has the group.
  if (carried == nullptr || FindCopy(source, *carried) == nullptr)
    return committed.has_leader_epoch || (committed.has_changed && !is_at_source);
  return committed.offset != carried->target &&
         (committed.has_leader_epoch || committed.has_changed || committed.offset > carried->highest);
}

}  // namespace slipstream
