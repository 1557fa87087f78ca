// Which partitions are fetched from another replica than their leader (KIP-392).
#pragma once

#include <map>
#include <optional>

#include "log/base/clock.h"
#include "log/base/offset.h"
#include "log/base/topic_partition.h"

namespace slipstream {

// After this time the leader is asked again for the best replica. Kafka's consumer does so after metadata.max.age.ms,
// which is 5 minutes by default.
inline constexpr std::chrono::minutes kReadReplicaLease{5};

// A leader sends no records to a client whose rack has a replica, whether the client can reach that or not. So after a
// failure no leader is told the rack for a while. Plain data.
class ReadReplicas {
 public:
  // The leader named `replica` for the partition. Returns true if that is news.
  bool OnNamed(const TopicPartition& partition, BrokerId replica, Clock::TimePoint now) {
    Lease& lease = leases_[partition];
    const bool news = lease.replica != replica;
    lease = {replica, now + kReadReplicaLease};
    return news;
  }
  // The broker does not respond, or responds with an error: the partitions fetched from it go back to their leaders.
  void OnInDoubt(BrokerId replica) {
    for (auto& [partition, lease] : leases_)
      if (lease.replica == replica) lease.end = {};
  }
  // The broker cannot be reached. Call it before OnInDoubt.
  void OnNoResponse(BrokerId replica, Clock::TimePoint now) {
    for (const auto& [partition, lease] : leases_)
      if (lease.replica == replica && lease.end > now) unwanted_until_ = now + kReadReplicaLease;
  }
  // Returns false if leaders must not name replicas, but send the records themselves.
  bool Wanted(Clock::TimePoint now) const { return unwanted_until_ <= now; }
  // Returns the replica to fetch from; nullopt: the leader.
  std::optional<BrokerId> For(const TopicPartition& partition, Clock::TimePoint now) const {
    const auto found = leases_.find(partition);
    return found == leases_.end() || found->second.end <= now ? std::nullopt : std::optional(found->second.replica);
  }

 private:
  struct Lease {
    BrokerId replica;
    Clock::TimePoint end;
  };
  std::map<TopicPartition, Lease> leases_;
  Clock::TimePoint unwanted_until_ = Clock::TimePoint::min();
};

}  // namespace slipstream
