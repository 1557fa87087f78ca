#include "tools/link/records/purged_gaps.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "fetcher/client/selection.h"
#include "log/base/status.h"
#include "tools/mirror/position/checkpoint_store.h"

namespace slipstream {
namespace {

bool IsRepartitionTopic(const std::string& topic) { return topic.ends_with("-repartition"); }

KafkaError ErrorOfRepartitionOffsets(const FetchedOffsetsOfGroup& group) {
  for (const FetchedOffsetsOfTopic& topic : group.topics)
    for (const FetchedOffset& offset : topic.partitions)
      if (offset.error_code != KafkaError::kNone && IsRepartitionTopic(topic.name)) return offset.error_code;
  return group.error_code;
}

}  // namespace

std::map<TopicPartition, Offset> FindReadByAllGroups(const std::vector<FetchedOffsetsOfGroup>& groups) {
  std::map<std::string, std::set<std::string>> groups_of_topic;
  std::map<TopicPartition, std::set<std::string>> groups_of_partition;
  std::map<TopicPartition, Offset> read_to;
  for (const FetchedOffsetsOfGroup& group : groups) {
    for (const FetchedOffsetsOfTopic& topic : group.topics) {
      if (!IsRepartitionTopic(topic.name)) continue;
      for (const FetchedOffset& offset : topic.partitions) {
        if (offset.committed_offset < Offset{0}) continue;
        const TopicPartition partition{topic.name, offset.partition_index};
        groups_of_topic[topic.name].insert(group.group_id);
        groups_of_partition[partition].insert(group.group_id);
        Offset& lowest = read_to.try_emplace(partition, offset.committed_offset).first->second;
        lowest = std::min(lowest, offset.committed_offset);
      }
    }
  }

  for (const auto& [partition, names] : groups_of_partition)
    if (names != groups_of_topic.at(partition.topic)) read_to.erase(partition);
  return read_to;
}

asio::awaitable<absl::StatusOr<bool>> PurgedGaps::Accept(const TopicPartition& partition, OffsetRange gap) {
  if (!IsRepartitionTopic(partition.topic)) co_return false;

  // A read that has begun may have offsets from before the purge.
  const int64_t needed = reads_begun_ + 1;
  while (reads_ended_ < needed) {
    if (reads_begun_ > reads_ended_) {
      co_await read_ended_.Wait();
      continue;
    }
    ++reads_begun_;
    read_to_ = co_await ReadGroups();
    ++reads_ended_;
    read_ended_.NotifyAll();
  }

  if (IsRetriable(read_to_.status())) co_return read_to_.status();
  if (!read_to_.ok() || !read_to_->contains(partition) || read_to_->at(partition) < gap.to) co_return false;
  notice_(
      {.text = absl::StrCat(partition.ToString(), ": skipping offsets ", gap.from.value, " to ", gap.to.value - 1,
                            ", which the source has deleted; all groups of this repartition topic have read them")});
  co_return true;
}

asio::awaitable<absl::StatusOr<std::map<TopicPartition, Offset>>> PurgedGaps::ReadGroups() {
  const Admin::GroupFilter is_consumer = [](const ListedGroup& group) {
    return !group.group_id.starts_with(kMirrorGroups);
  };
  GroupsWithOffsets read = co_await source_.ReadGroups(is_consumer, std::set<std::string>());
  SLIP_CO_RETURN_IF_ERROR(read.incomplete);

  // A cluster lists no forbidden group, and such a group may still need the records. ReadGroups would skip its refusal.
  std::set<std::string> unlisted = copied_groups_();
  unlisted.merge(PlainNamesOf(config_.groups));
  for (const FetchedOffsetsOfGroup& group : read.groups) unlisted.erase(group.group_id);
  for (const std::string& name : unlisted) {
    SLIP_CO_ASSIGN_OR_RETURN(std::vector<FetchedOffsetsOfTopic> offsets, co_await source_.ReadOffsets(name));
    read.groups.push_back({name, std::move(offsets)});
  }

  for (const FetchedOffsetsOfGroup& group : read.groups) {
    const KafkaError error = ErrorOfRepartitionOffsets(group);
    // GROUP_ID_NOT_FOUND: it was just deleted, or is of a kind without offsets.
    if (error != KafkaError::kNone && error != KafkaError::kGroupIdNotFound)
      co_return source_.GroupRefusal(group.group_id, "reading the group's offsets", error);
  }
  co_return FindReadByAllGroups(read.groups);
}

}  // namespace slipstream
