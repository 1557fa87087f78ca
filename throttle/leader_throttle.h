// The leader's side of replication quotas: decides which records a fetch response withholds. Used on one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "log/base/topic_partition.h"
#include "throttle/replica_throttle.h"
#include "throttle/shared_leader_quota.h"

namespace slipstream {

// Who has sent a fetch, from the view of one partition.
enum class FetchingReplica { kConsumer, kInSync, kOutOfSync };

class LeaderThrottle : public ReplicaThrottle {
 public:
  using ReplicaThrottle::ReplicaThrottle;

  // From now on the limit holds for the bytes of all throttles that share `sent`. Give each the same limit.
  void Share(std::shared_ptr<SharedLeaderQuota> sent) { shared_ = std::move(sent); }

  // Returns whether the quota applies to this reader of the partition.
  bool Limits(const TopicPartition& partition, FetchingReplica reader) const {
    return reader == FetchingReplica::kOutOfSync && quota().bound() != kUnlimitedRate && replicas().Contains(partition);
  }
  // Returns whether the response leaves out the partition's records (RQ-08). It still has the partition's offsets and
  // errors. Call it just before the records are added.
  bool Withholds(const TopicPartition& partition, FetchingReplica reader, TimePoint now) const {
    return Limits(partition, reader) &&
           (shared_ == nullptr ? IsExceeded(now) : shared_->IsExceeded(quota().bound(), now));
  }
  // Counts the `bytes` of a partition in a response. Consumers' bytes do not count as replication.
  void OnAnswer(const TopicPartition& partition, FetchingReplica reader, uint64_t bytes, TimePoint now) {
    if (reader == FetchingReplica::kConsumer) return;
    Count(partition, bytes, now);
    if (shared_ != nullptr && replicas().Contains(partition)) shared_->Record(bytes, quota().bound(), now);
  }

 private:
  std::shared_ptr<SharedLeaderQuota> shared_;  // nullptr: only this throttle's bytes count
};

}  // namespace slipstream
