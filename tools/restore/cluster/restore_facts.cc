#include "tools/restore/cluster/restore_facts.h"

#include <algorithm>
#include <limits>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "audit/deletion_rules.h"
#include "log/deletion_settings.h"

namespace slipstream {
namespace {

TopicFacts ExpectRestoredTopic(const std::string& name, const RestoredTopic& restored) {
  TopicFacts topic;
  topic.name = name;
  topic.copy_name = restored.target;
  topic.was_copied = topic.judges_settings = topic.is_handed_over = true;
  topic.share.emplace();
  topic.source = TopicSide();
  for (int32_t number = 0; number < restored.partitions; ++number) topic.source->partitions.try_emplace(number);
  for (const auto& [setting, value] : restored.settings)
    if (DecidesAboutDeletion(setting)) topic.asked->emplace(setting, value);
  return topic;
}

ExpectedCopy ExpectedCopyOfRestored(const RestoredPartition& partition) {
  const RestoreCheckpoint& checkpoint = partition.checkpoint;
  ExpectedCopy copy;
  copy.pairs = {{checkpoint.next.source, checkpoint.next.target}, {partition.start, checkpoint.first}};
  // A restore that is still writing has sent more than its last checkpoint says.
  copy.sent_to =
      checkpoint.step == RestoreStep::kWriting ? Offset{std::numeric_limits<int64_t>::max()} : checkpoint.next.target;
  if (checkpoint.has_hole) copy.hole_excuse = "--accept-gaps";
  return copy;
}

// `end`: of the partition at the source.
AuditedOffset ExpectRestoredOffset(const RestoredPartition& partition, Offset committed, Offset end) {
  AuditedOffset offset;
  offset.partition = partition.copy.target;
  // Without a checkpoint, only the same records at the same offsets can prove the partition.
  if (!partition.is_begun()) {
    offset.place.lowest = std::min(committed, end);
    offset.place.highest = std::max(committed, partition.start);
    return offset;
  }
  offset.is_copied = partition.checkpoint.step != RestoreStep::kWriting;
  if (offset.is_copied && partition.checkpoint.places)
    offset.place.lowest = offset.place.highest = partition.PlaceOf(committed);
  else
    offset.place = ExpectedCopyOfRestored(partition).PlaceOf(committed);
  return offset;
}

}  // namespace

AuditFacts ExpectRestored(const RestoreOrder& order, const RestoredPartitions& partitions,
                          const RestoreTarget::Checkpoints& earlier) {
  std::map<std::string, TopicFacts> topics;
  for (const auto& [name, restored] : order.topics) topics.emplace(name, ExpectRestoredTopic(name, restored));
  std::map<std::string, GroupFacts> groups;
  for (const auto& [name, partition] : partitions) {
    const RestoreCheckpoint& checkpoint = partition.checkpoint;
    const auto before = earlier.find(partition.copy.target);
    const bool was_finished = before != earlier.end() && before->second.is_handed_over();
    TopicFacts& topic = topics.at(name.topic);
    topic.is_handed_over &= was_finished;
    topic.share->insert(name.partition);
    // Only reading a restore point shows where its batches end: open transactions get markers, and ranges may be lost.
    const Offset end = checkpoint.step == RestoreStep::kWriting ? order.ends.at(name) : checkpoint.next.source;
    topic.source->partitions[name.partition] = LogEnds{partition.start, end};
    if (partition.is_begun()) {
      topic.copy_id = checkpoint.target_topic_id;
      ExpectedCopy& copy = topic.notes[name.partition] = ExpectedCopyOfRestored(partition);
      if (was_finished) copy.sent_to = Offset{std::numeric_limits<int64_t>::max()};
    }
    for (const RestoredCommit& commit : partition.commits) {
      if (!commit.is_chosen) continue;
      GroupFacts& group = groups[commit.group];
      group.name = group.copy_name = commit.group;
      if (!group.offsets.ok()) group.offsets = std::vector<AuditedOffset>();
      group.offsets->push_back(ExpectRestoredOffset(partition, commit.offset, end));
      if (before == earlier.end() || before->second.LacksGroup(commit.group)) continue;
      group.is_handed_over = true;
      group.offsets->back().place.lowest = Offset{0};  // its owner may have reset it
    }
  }
  AuditFacts facts;
  facts.promise = Promise::kRestore;
  facts.topics.reserve(topics.size());
  for (auto& [name, topic] : topics) facts.topics.push_back(std::move(topic));
  facts.groups.reserve(groups.size());
  for (auto& [name, group] : groups) facts.groups.push_back(std::move(group));
  return facts;
}

void AllowSourceRetention(const RestoredTopic& restored, bool may_have_expired, TopicFacts& topic) {
  const TopicSettings present = topic.copy_settings.value_or(TopicSettings());
  for (const char* const name : {"retention.ms", "retention.bytes"}) {
    const auto has = present.find(name);
    const auto had = restored.retention.find(name);
    const bool is_known = had != restored.retention.end();
    if (has != present.end() && (!is_known || !DeletesMore(name, has->second, had->second)))
      (*topic.asked)[name] = has->second;
    else if (is_known)
      (*topic.asked)[name] = had->second;
  }
  // The ages of deleted records are known only to one who downloads them.
  for (const auto& [number, note] : topic.notes) {
    topic.retained_from[number] = may_have_expired ? note.position().source : note.origin().source;
    topic.copy_bytes[number] = may_have_expired ? std::numeric_limits<int64_t>::max() : int64_t{-1};
  }
}

}  // namespace slipstream
