#include "mirror/proof/leftover_offsets.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "log/async_event.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kLeftoverPatience{15};
constexpr std::chrono::milliseconds kReadLeftoversAgain{250};

struct Leftover {
  std::string group;
  TopicPartition at_source;
  AuditedOffset offset;
};

// Its error is one that may pass, and did not. The groups of other errors are in the result, or the cluster has none.
asio::awaitable<GroupsWithOffsets> ReadGroupsPatiently(TaskGroup& owner, Admin& cluster,
                                                       const Admin::GroupFilter& is_wanted) {
  const auto deadline = std::chrono::steady_clock::now() + kLeftoverPatience;
  const std::set<std::string> only_listed;
  InterruptibleSleep pause(owner);
  for (;;) {
    GroupsWithOffsets read = co_await cluster.ReadGroups(is_wanted, only_listed);
    if (!IsRetriable(read.incomplete)) read.incomplete = absl::OkStatus();
    for (const FetchedOffsetsOfGroup& group : read.groups)
      if (const absl::Status refused = cluster.GroupRefusal(group.group_id, "reading offsets", group.error_code);
          IsRetriable(refused))
        read.incomplete.Update(refused);
    if (read.incomplete.ok() || std::chrono::steady_clock::now() >= deadline) co_return read;
    if (const bool goes_on = co_await pause.For(kReadLeftoversAgain); !goes_on) co_return read;
  }
}

std::vector<Leftover> FindLeftovers(const GroupsAtSource& at_copy, const AuditFacts& facts) {
  std::vector<Leftover> leftovers;
  if (!facts.groups_listed.ok()) return leftovers;
  std::map<std::string, const TopicFacts*> topics;
  for (const TopicFacts& topic : facts.topics)
    if (topic.excuse.empty() && !topic.is_handed_over && topic.source.ok() && topic.copy.ok())
      topics[topic.copy_name] = &topic;
  std::map<std::string, const GroupFacts*> judged;
  for (const GroupFacts& group : facts.groups) judged[group.name] = &group;
  for (const auto& [name, committed] : at_copy.offsets) {
    if (!committed.ok()) continue;
    std::set<TopicPartition> known;
    if (const auto group = judged.find(name); group != judged.end()) {
      if (!group->second->offsets.ok()) continue;
      for (const AuditedOffset& offset : *group->second->offsets) known.insert(offset.partition);
    }
    for (const auto& [partition, offset] : *committed) {
      const auto found = topics.find(partition.topic);
      if (known.contains(partition) || found == topics.end()) continue;
      const TopicFacts& topic = *found->second;
      const auto ends = topic.copy->partitions.find(partition.partition);
      if (!topic.notes.contains(partition.partition) || ends == topic.copy->partitions.end() || !ends->second.ok())
        continue;
      const Offset start = ends->second->start;
      if (offset <= start) continue;  // it skips nothing that the copy has
      leftovers.push_back({name,
                           {topic.name, partition.partition},
                           {.partition = partition, .place = {start, start}, .copy = offset, .is_leftover = true}});
    }
  }
  return leftovers;
}

}  // namespace

asio::awaitable<GroupsAtSource> ReadGroupsAtCopy(TaskGroup& owner, Admin& copy, const Admin::GroupFilter& is_wanted,
                                                 const AuditFacts& facts) {
  std::set<std::string> judged;
  for (const GroupFacts& group : facts.groups) judged.insert(group.name);
  // A group gets a protocol type from its first member. Consumers commit a leader epoch, and mirrors do not.
  const Admin::GroupFilter may_be_copied = [&](const ListedGroup& group) -> absl::StatusOr<bool> {
    if (!judged.contains(group.group_id) && !group.protocol_type.empty()) return false;
    return is_wanted(group);
  };
  const GroupsWithOffsets read = co_await ReadGroupsPatiently(owner, copy, may_be_copied);
  GroupsAtSource found;
  if (!read.incomplete.ok()) found.incomplete = Annotate(read.incomplete, "at the copy");
  for (const FetchedOffsetsOfGroup& group : read.groups) {
    std::map<TopicPartition, Offset>& offsets = found.offsets[group.group_id].emplace();
    for (const FetchedOffsetsOfTopic& topic : group.topics)
      for (const FetchedOffset& offset : topic.partitions)
        if (offset.committed_leader_epoch < LeaderEpoch{0} || judged.contains(group.group_id))
          offsets[{topic.name, offset.partition_index}] = offset.committed_offset;
  }
  co_return found;
}

std::set<std::string> FindGroupsWithLeftovers(const GroupsAtSource& at_copy, const AuditFacts& facts) {
  std::set<std::string> names;
  for (const Leftover& leftover : FindLeftovers(at_copy, facts)) names.insert(leftover.group);
  return names;
}

asio::awaitable<GroupsAtSource> ReadGroupsAgain(TaskGroup& owner, Admin& source, const std::set<std::string>& names) {
  GroupsAtSource found;
  if (names.empty()) co_return found;
  const Admin::GroupFilter is_named = [&names](const ListedGroup& group) { return names.contains(group.group_id); };
  const GroupsWithOffsets read = co_await ReadGroupsPatiently(owner, source, is_named);
  found.incomplete = read.incomplete;
  if (!found.incomplete.ok()) co_return found;
  std::set<std::string> unlisted = names;
  for (const FetchedOffsetsOfGroup& group : read.groups) {
    unlisted.erase(group.group_id);
    if (group.error_code != KafkaError::kNone) continue;
    std::map<TopicPartition, Offset>& offsets = found.offsets[group.group_id].emplace();
    for (const FetchedOffsetsOfTopic& topic : group.topics)
      for (const FetchedOffset& offset : topic.partitions)
        if (offset.committed_offset >= Offset{0})
          offsets[{topic.name, offset.partition_index}] = offset.committed_offset;
  }
  if (unlisted.empty()) co_return found;
  std::vector<std::string> asked(unlisted.begin(), unlisted.end());
  const auto forbidden = co_await source.FindForbiddenGroups(std::move(asked), /*describe=*/true);
  if (forbidden.ok())
    for (const std::string& name : *forbidden) unlisted.erase(name);
  for (const std::string& name : unlisted) found.offsets[name].emplace();
  co_return found;
}

void AddLeftovers(const GroupsAtSource& at_copy, const GroupsAtSource& at_source, AuditFacts& facts) {
  std::vector<Leftover> leftovers = FindLeftovers(at_copy, facts);
  facts.groups_listed.Update(at_copy.incomplete);
  facts.groups_listed.Update(at_source.incomplete);
  std::map<std::string, size_t> places;  // in facts.groups
  for (size_t i = 0; i < facts.groups.size(); ++i) places[facts.groups[i].name] = i;
  for (Leftover& leftover : leftovers) {
    const auto now = at_source.offsets.find(leftover.group);
    if (now == at_source.offsets.end() || !now->second.ok() || now->second->contains(leftover.at_source)) continue;
    const auto [place, is_new] = places.try_emplace(leftover.group, facts.groups.size());
    if (is_new) {
      GroupFacts& group = facts.groups.emplace_back();
      group.name = group.copy_name = leftover.group;
      group.offsets.emplace();
      group.copy_read = absl::OkStatus();
      group.runs_at_copy = false;
    }
    facts.groups[place->second].offsets->push_back(std::move(leftover.offset));
  }
}

}  // namespace slipstream
