#include "tools/mirror/groups/target_groups.h"

#include <utility>

#include "tools/mirror/groups/commit_rules.h"

namespace slipstream {

void GroupAtTarget::TakeOffsets(const std::vector<FetchedOffsetsOfTopic>& topics) {
  ByPartition<Committed> now;
  for (const FetchedOffsetsOfTopic& topic : topics) {
    TopicPartition name{topic.name, 0};
    for (const FetchedOffset& there : topic.partitions) {
      if (there.committed_offset < Offset{0}) continue;
      name.partition = there.partition_index;
      const Committed* const before = Find(name);
      Committed& taken = now[name] = {.offset = there.committed_offset,
                                      .has_leader_epoch = there.committed_leader_epoch >= LeaderEpoch{0},
                                      .metadata_hash = HashOfMetadata(there.metadata)};
      if (before == nullptr) continue;
      taken.has_changed = before->has_changed || before->offset != taken.offset;
      taken.is_own = before->is_own && !taken.has_changed;
      if (!taken.has_changed && !taken.has_leader_epoch) taken.written_for = before->written_for;
    }
  }
  offsets = std::move(now);
}

void GroupAtTarget::NoteMembers(bool are_there) {
  has_members = are_there;
  if (!has_members) return;
  had_members = true;
  for (auto& [topic, partitions] : offsets.topics())
    for (auto& [index, committed] : partitions) committed.written_for = {};
}

bool GroupAtTarget::IsWrittenForLater(const TopicPartition& partition, const SourceOffset& now) const {
  const Committed* const there = Find(partition);
  return there != nullptr && !now.topic_id.IsZero() && there->written_for.topic_id == now.topic_id &&
         there->written_for.offset > now.offset;
}

}  // namespace slipstream
