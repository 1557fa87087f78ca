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
      now[name] = {there.committed_offset, there.committed_leader_epoch >= LeaderEpoch{0},
                   before != nullptr && (before->has_changed || before->offset != there.committed_offset),
                   HashOfMetadata(there.metadata)};
    }
  }
  offsets = std::move(now);
}

}  // namespace slipstream
