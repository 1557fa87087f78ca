#include "tools/mirror/proof/leftover_offsets.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "log/base/status.h"

namespace slipstream {
namespace {

struct Leftover {
  std::string group;
  TopicPartition at_source;
  AuditedOffset offset;
};

// No broker lists the groups of a partition without a leader. The metadata of `cluster` may lack that topic.
asio::awaitable<absl::Status> LookForCoordinators(Admin& cluster) {
  const std::set<std::string> names = {"__consumer_offsets"};
  const std::vector<BrokerId> brokers = cluster.LiveBrokers();
  for (const BrokerId broker : brokers) {
    const absl::StatusOr<ClusterMetadata> found = co_await cluster.LookUpTopics(broker, names);
    if (!found.ok()) continue;  // the list of groups has that error
    for (const auto& [name, topic] : found->topics)
      for (const auto& [number, partition] : topic.partitions)
        if (names.contains(name) && partition.leader < BrokerId{0})
          co_return absl::UnavailableError(
              absl::StrCat(name, "-", number, " has no leader, so its groups have no coordinator"));
    break;
  }
  co_return absl::OkStatus();
}

// Its error is one that may pass, and did not. The groups of other errors are in the result, or the cluster has none.
asio::awaitable<GroupsWithOffsets> ReadGroupsPatiently(AuditedCluster& audited, const Admin::GroupFilter& is_wanted) {
  Admin& cluster = audited.admin();
  const std::set<std::string> only_listed;
  Retries retries = audited.NewRetries();
  for (;;) {
    const absl::Status coordinated = co_await LookForCoordinators(cluster);
    GroupsWithOffsets read = co_await cluster.ReadGroups(is_wanted, only_listed);
    if (!IsRetriable(read.incomplete)) read.incomplete = coordinated;
    for (const FetchedOffsetsOfGroup& group : read.groups)
      if (const absl::Status refused = cluster.GroupRefusal(group.group_id, "reading offsets", group.error_code);
          IsRetriable(refused))
        read.incomplete.Update(refused);
    if (read.incomplete.ok()) co_return read;
    if (const bool goes_on = co_await retries.AwaitNextTry(); !goes_on) co_return read;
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
  for (const GroupFacts& group : facts.groups)
    if (!absl::IsNotFound(group.offsets.status())) judged[group.name] = &group;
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

asio::awaitable<GroupsAtCopy> ReadGroupsAtCopy(AuditedCluster& copy, const Admin::GroupFilter& is_wanted) {
  // A group gets a protocol type from its first member. Consumers commit a leader epoch, and mirrors do not.
  std::set<std::string> had_members;
  const Admin::GroupFilter note_members = [&](const ListedGroup& group) {
    if (!group.protocol_type.empty()) had_members.insert(group.group_id);
    return is_wanted(group);
  };
  const GroupsWithOffsets read = co_await ReadGroupsPatiently(copy, note_members);
  GroupsAtCopy found;
  if (!read.incomplete.ok()) found.groups.incomplete = Annotate(read.incomplete, "at the copy");
  for (const FetchedOffsetsOfGroup& group : read.groups) {
    std::map<TopicPartition, Offset>& offsets = found.groups.offsets[group.group_id].emplace();
    for (const FetchedOffsetsOfTopic& topic : group.topics) {
      for (const FetchedOffset& offset : topic.partitions) {
        const TopicPartition partition{topic.name, offset.partition_index};
        offsets[partition] = offset.committed_offset;
        if (offset.committed_leader_epoch >= LeaderEpoch{0} || had_members.contains(group.group_id))
          found.of_consumers.emplace(group.group_id, partition);
      }
    }
  }
  co_return found;
}

std::set<std::string> FindGroupsWithLeftovers(const GroupsAtCopy& at_copy, const AuditFacts& facts) {
  std::set<std::string> names;
  for (const Leftover& leftover : FindLeftovers(at_copy.groups, facts)) names.insert(leftover.group);
  return names;
}

asio::awaitable<GroupsAtSource> ReadGroupsAgain(AuditedCluster& source, const std::set<std::string>& names) {
  GroupsAtSource found;
  if (names.empty()) co_return found;
  const Admin::GroupFilter is_named = [&names](const ListedGroup& group) { return names.contains(group.group_id); };
  const GroupsWithOffsets read = co_await ReadGroupsPatiently(source, is_named);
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
  const auto forbidden = co_await source.admin().FindForbiddenGroups(std::move(asked), /*describe=*/true);
  if (forbidden.ok())
    for (const std::string& name : *forbidden) unlisted.erase(name);
  for (const std::string& name : unlisted) found.offsets[name].emplace();
  co_return found;
}

std::set<std::string> AddLeftovers(const GroupsAtCopy& at_copy, const GroupsAtSource& at_source, AuditFacts& facts) {
  std::vector<Leftover> leftovers = FindLeftovers(at_copy.groups, facts);
  facts.groups_listed.Update(at_copy.groups.incomplete);
  facts.groups_listed.Update(at_source.incomplete);
  std::map<std::string, size_t> places;  // in facts.groups
  for (size_t i = 0; i < facts.groups.size(); ++i) places[facts.groups[i].name] = i;
  std::set<std::string> forgotten;
  for (Leftover& leftover : leftovers) {
    const auto now = at_source.offsets.find(leftover.group);
    if (now == at_source.offsets.end() || !now->second.ok() || now->second->contains(leftover.at_source)) continue;
    const bool is_at_source = !now->second->empty();
    if (!is_at_source && at_copy.of_consumers.contains({leftover.group, leftover.offset.partition})) continue;
    const auto [place, is_new] = places.try_emplace(leftover.group, facts.groups.size());
    GroupFacts& group = is_new ? facts.groups.emplace_back() : facts.groups[place->second];
    if (is_new) group.name = group.copy_name = leftover.group;
    if (is_new && !is_at_source) forgotten.insert(leftover.group);
    if (!group.offsets.ok()) {
      if (!is_new && !is_at_source) continue;  // it is named, and the source lacks it
      group.offsets.emplace();
      group.copy_read = absl::OkStatus();
      group.runs_at_copy = false;
    }
    // The group may have advanced in the topics that are handed over, but the leftover lies in another.
    if (std::exchange(group.is_handed_over, false))
      for (AuditedOffset& offset : *group.offsets)
        if (offset.copy) offset.place.highest = std::max(offset.place.highest, *offset.copy);
    group.offsets->push_back(std::move(leftover.offset));
  }
  return forgotten;
}

}  // namespace slipstream
