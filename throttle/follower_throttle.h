// The follower's side of replication quotas: decides which partitions a fetch leaves out. Used on one thread.
#pragma once

#include <cstdint>
#include <optional>

#include "log/base/topic_partition.h"
#include "throttle/replica_throttle.h"

namespace slipstream {

class FollowerThrottle : public ReplicaThrottle {
 public:
  using ReplicaThrottle::ReplicaThrottle;

  // Returns whether the next fetch must leave the partition out (RQ-07). Call it for each fetch. `lag` in offsets;
  // nullopt: unknown. A replica that is in sync is always fetched, or else it would fall out of the ISR.
  bool LeavesOut(const TopicPartition& partition, std::optional<int64_t> lag, TimePoint now) const {
    return lag != 0 && IsHeldBack(partition, now);
  }
  // Counts fetched bytes, also of a replica that is in sync (RQ-06).
  void OnAppend(const TopicPartition& partition, uint64_t bytes, TimePoint now) { Count(partition, bytes, now); }
};

}  // namespace slipstream
