#include "tools/mirror/proof/group_places.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "fetcher/client/selection.h"
#include "session/admin/ask_at_once.h"
#include "tools/mirror/group_rules.h"

namespace slipstream {
namespace {

using CommittedAtSource = std::map<TopicPartition, Offset>;

absl::StatusOr<CommittedAtSource> CommittedBy(Admin& source, const FetchedOffsetsOfGroup& group) {
  const std::string what = absl::StrCat("reading group ", group.group_id);
  SLIP_RETURN_IF_ERROR(source.GroupRefusal(group.group_id, what, group.error_code));
  CommittedAtSource offsets;
  for (const FetchedOffsetsOfTopic& topic : group.topics)
    for (const FetchedOffset& offset : topic.partitions)
      if (offset.error_code == KafkaError::kNone && offset.committed_offset >= Offset{0})
        offsets[{topic.name, offset.partition_index}] = offset.committed_offset;
  return offsets;
}

std::set<std::string> NamedGroups(const MirrorConfig& config) {
  std::set<std::string> named;
  for (const std::string& name : config.groups.LiteralGroupNames())
    if (IsCopiedGroup({.group_id = name}, config).value_or(false)) named.insert(name);
  return named;
}

// Consumers commit a leader epoch with their offsets, and mirrors do not.
bool MayBeCarried(const FetchedOffsetsOfGroup& group, const std::set<std::string>& copies) {
  return std::ranges::any_of(group.topics, [&](const FetchedOffsetsOfTopic& topic) {
    return copies.contains(topic.name) && std::ranges::any_of(topic.partitions, [](const FetchedOffset& offset) {
             return offset.committed_offset >= Offset{0} && offset.committed_leader_epoch < LeaderEpoch{0};
           });
  });
}

// Returns the selected groups of the target that a mirror may have carried there, and that `found` lacks.
// Sets found.target_failure.
asio::awaitable<std::set<std::string>> FindOnlyAtTarget(Admin& target, const MirrorConfig& config,
                                                        const MirroredTopics& topics, GroupsAtSource& found) {
  std::set<std::string> ids, copies;
  // With the default of a file, the source's permissions choose the groups.
  if (config.groups.MatchesAll() && !config.mirror_maker.source.empty()) co_return ids;
  for (const auto& [from, to] : topics) copies.insert(to);
  const Admin::GroupFilter is_missing = [&](const ListedGroup& group) -> absl::StatusOr<bool> {
    if (found.offsets.contains(group.group_id) || group.group_state == "Stable") return false;
    return IsCopiedGroup(group, config);
  };
  const GroupsWithOffsets there = co_await target.ReadGroups(is_missing, ids);
  if (!absl::IsUnimplemented(there.incomplete)) found.target_failure = there.incomplete;
  for (const FetchedOffsetsOfGroup& group : there.groups)
    if (MayBeCarried(group, copies)) ids.insert(group.group_id);
  co_return ids;
}

CopyBounds BoundsOf(const ExpectedCopy& note, Offset source, bool has_same_offsets) {
  const CopyPair position = note.position();
  if (has_same_offsets) return {std::min(source, position.copy), source};
  if (source > position.source)
    return {position.copy, std::min(note.sent_to, position.copy + (source - position.source))};
  return source < note.origin().source ? CopyBounds{Offset{0}, note.origin().copy} : note.PlaceOf(source);
}

const LogEnds* EndsAt(const absl::StatusOr<TopicSide>& side, int32_t partition) {
  if (!side.ok()) return nullptr;
  const auto found = side->partitions.find(partition);
  return found != side->partitions.end() && found->second.ok() ? &*found->second : nullptr;
}

// Returns false if the offset is not to be judged.
bool PlaceOffset(const TopicFacts& topic, Offset earlier, Offset later, bool has_same_offsets, AuditedOffset& offset) {
  const int32_t index = offset.partition.partition;
  if (absl::IsNotFound(topic.source.status()) || (topic.share && !topic.share->contains(index))) return false;
  if (topic.source.ok() && !topic.source->partitions.contains(index)) return false;
  const auto found = topic.notes.find(index);
  if (found == topic.notes.end()) {
    offset.place = {Offset{0}, Offset{std::numeric_limits<int64_t>::max()}};
    offset.is_copied = false;
    return true;
  }
  const ExpectedCopy& note = found->second;
  const LogEnds *const source = EndsAt(topic.source, index), *const copy = EndsAt(topic.copy, index);
  if (note.goal) earlier = std::min(earlier, *note.goal);
  if (source != nullptr) earlier = std::min(earlier, source->end);  // a client may commit any offset
  offset.is_copied = earlier <= note.position().source;
  offset.place = {BoundsOf(note, earlier, has_same_offsets).lowest,
                  BoundsOf(note, std::max(earlier, later), has_same_offsets).highest};
  if (copy != nullptr && offset.copy && *offset.copy <= copy->start)  // it skips nothing that the copy has
    offset.place.highest = std::max(offset.place.highest, *offset.copy);
  if (note.late.AreUnreadAt(earlier)) {
    // The group may have read the late records in the copy, before the failover.
    const Offset place = std::max(note.late.copy, std::min(offset.copy.value_or(Offset{0}), offset.place.highest));
    offset.place = {place, place};
  }
  if (source != nullptr && !note.start_excuse.empty())
    offset.lacking = std::max<int64_t>(0, note.origin().source - std::max(later, source->start));
  return true;
}

}  // namespace

absl::Status GroupsAtSource::FindRetriableError() const {
  for (const auto& [name, group] : offsets)
    if (IsRetriable(group.status())) return group.status();
  if (IsRetriable(target_failure)) return target_failure;
  return IsRetriable(incomplete) ? incomplete : absl::OkStatus();
}

// While a copy runs, the next audit repeats the search for hidden groups. A target that refuses to list its groups
// fails no audit, because copying does not need that permission.
absl::Status GroupsAtSource::CheckListing(Promise promise) const {
  return incomplete.ok() && !AllowsLag(promise) && IsRetriable(target_failure) ? target_failure : incomplete;
}

asio::awaitable<GroupsAtSource> ReadGroupsAtSource(asio::io_context& io, Admin& source, Admin& target,
                                                   const MirrorConfig& config, const MirroredTopics& topics) {
  GroupsAtSource found;
  if (config.groups.size() == 0 || !config.commit_group_offsets) co_return found;
  const Admin::GroupFilter is_wanted = [&config](const ListedGroup& group) { return IsCopiedGroup(group, config); };
  const std::set<std::string> none_known;
  const GroupsWithOffsets read = co_await source.ReadGroupsAndNamed(is_wanted, none_known, PlainNamesOf(config.groups));

  if (!absl::IsUnimplemented(read.incomplete)) found.incomplete = read.incomplete;  // else it has no groups
  for (const FetchedOffsetsOfGroup& group : read.groups) {
    absl::StatusOr<CommittedAtSource>& offsets = found.offsets[group.group_id];
    if (!offsets.ok()) offsets = CommittedBy(source, group);  // two brokers may list a group that moves
  }
  if (found.incomplete.ok()) co_await AddUnlistedGroups(io, source, target, config, topics, found);
  co_return found;
}

asio::awaitable<void> AddUnlistedGroups(asio::io_context& io, Admin& source, Admin& target, const MirrorConfig& config,
                                        const MirroredTopics& topics, GroupsAtSource& found) {
  std::set<std::string> unlisted = co_await FindOnlyAtTarget(target, config, topics, found);
  for (const std::string& name : NamedGroups(config))
    if (found.offsets.try_emplace(name, absl::NotFoundError("it has no offsets")).second) unlisted.insert(name);
  const auto ask = [&](const std::string& name) -> asio::awaitable<absl::Status> {
    std::vector<std::string> one(1, name);
    const auto forbidden = co_await source.FindForbiddenGroups(std::move(one), /*describe=*/true);
    if (forbidden.ok() && !forbidden->empty())
      found.offsets[name] = source.GroupRefusal(name, "describing the group", KafkaError::kGroupAuthorizationFailed);
    co_return absl::IsUnimplemented(forbidden.status()) ? absl::OkStatus() : forbidden.status();
  };
  std::vector<std::string> asked(unlisted.begin(), unlisted.end());
  found.incomplete = co_await AskAtOnce(io, std::move(asked), ask);
}

void AddGroups(const GroupsAtSource& source, const MirrorConfig& config, AuditFacts& facts) {
  facts.groups_listed = source.CheckListing(facts.promise);
  std::map<std::string, const TopicFacts*> topics;
  for (const TopicFacts& topic : facts.topics)
    if (topic.excuse.empty()) topics[topic.name] = &topic;
  const std::set<std::string> named = NamedGroups(config);
  for (const auto& [name, committed] : source.offsets) {
    GroupFacts group;
    group.name = group.copy_name = name;
    if (!committed.ok()) {
      group.offsets = committed.status();
      facts.groups.push_back(std::move(group));
      continue;
    }
    std::vector<AuditedOffset>& offsets = group.offsets.emplace();
    for (const auto& [partition, offset] : *committed)
      if (const auto topic = topics.find(partition.topic); topic != topics.end())
        offsets.emplace_back().partition = {topic->second->copy_name, partition.partition};
    if (offsets.empty()) group.offsets = absl::NotFoundError("the group has no committed offsets for these topics");
    if (group.offsets.ok() || named.contains(name)) facts.groups.push_back(std::move(group));
  }
}

std::vector<OpenPlace> PlaceGroups(const GroupsAtSource& earlier, const GroupsAtSource& later,
                                   const std::set<std::string>& same_offsets, AuditFacts& facts) {
  std::map<std::string, const TopicFacts*> by_copy;
  for (const TopicFacts& topic : facts.topics)
    if (topic.excuse.empty()) by_copy[topic.copy_name] = &topic;
  const auto committed = [](const GroupsAtSource& groups, const GroupFacts& group, const TopicPartition& partition) {
    const auto found = groups.offsets.find(group.name);
    const bool has_one = found != groups.offsets.end() && found->second.ok() && found->second->contains(partition);
    return has_one ? std::optional(found->second->at(partition)) : std::nullopt;
  };
  const auto visit = [&](GroupFacts& group, AuditedOffset& offset, const auto& take) {
    const auto topic = by_copy.find(offset.partition.topic);
    if (topic == by_copy.end()) return;
    const TopicPartition name{topic->second->name, offset.partition.partition};
    if (const std::optional<Offset> first = committed(earlier, group, name))
      take(*topic->second, *first, committed(later, group, name).value_or(*first));
  };
  for (GroupFacts& group : facts.groups) {
    if (!group.offsets.ok()) continue;
    for (AuditedOffset& offset : std::exchange(*group.offsets, {}))
      visit(group, offset, [&](const TopicFacts& topic, Offset first, Offset last) {
        if (PlaceOffset(topic, first, last, same_offsets.contains(topic.name), offset))
          group.offsets->push_back(offset);
      });
  }
  std::erase_if(facts.groups, [](const GroupFacts& group) { return group.offsets.ok() && group.offsets->empty(); });
  std::vector<OpenPlace> open;
  for (GroupFacts& group : facts.groups) {
    if (!group.offsets.ok()) continue;
    for (AuditedOffset& offset : *group.offsets) {
      const auto [lowest, highest] = offset.place;
      if (lowest == highest || !offset.is_copied || !offset.copy || *offset.copy < lowest || *offset.copy > highest)
        continue;
      visit(group, offset, [&](const TopicFacts& topic, Offset first, Offset last) {
        if (first == last && !same_offsets.contains(topic.name)) open.push_back({&topic, &group, &offset, last});
      });
    }
  }
  return open;
}

bool MayBeAhead(const AuditFacts& facts) {
  const auto is_after_lowest = [](const AuditedOffset& offset) { return offset.copy > offset.place.lowest; };
  return std::ranges::any_of(facts.groups, [&](const GroupFacts& group) {
    return group.offsets.ok() && std::ranges::any_of(*group.offsets, is_after_lowest);
  });
}

}  // namespace slipstream
