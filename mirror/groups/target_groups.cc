#include "mirror/groups/target_groups.h"

#include <utility>

namespace slipstream {

void GroupAtTarget::TakeOffsets(const std::vector<FetchedOffsetsOfTopic>& topics) {
  std::map<TopicPartition, Committed> now;
  for (const FetchedOffsetsOfTopic& topic : topics) {
    for (const FetchedOffset& there : topic.partitions) {
      if (there.committed_offset < Offset{0}) continue;
      const TopicPartition name{topic.name, there.partition_index};
      const Committed* const before = Find(name);
      now[name] = {there.committed_offset, there.committed_leader_epoch >= LeaderEpoch{0},
                   before != nullptr && (before->has_changed || before->offset != there.committed_offset)};
    }
  }
  offsets = std::move(now);
}

const GroupAtTarget::Committed* GroupAtTarget::Find(const TopicPartition& partition) const {
  const auto found = offsets.find(partition);
  return found == offsets.end() ? nullptr : &found->second;
}

}  // namespace slipstream
