// Which replicas of this broker are throttled, by Kafka's topic settings leader.replication.throttled.replicas and
// follower.replication.throttled.replicas; one object for each of the two (RQ-05). Used on one thread.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"

namespace slipstream {

// A setting's value: "" (nobody), "*" (every replica), or "PARTITION:BROKER,PARTITION:BROKER,...".
struct ThrottledReplicaList {
  struct Replica {
    int32_t partition = 0;
    BrokerId broker;
    bool operator==(const Replica&) const = default;
  };
  bool all = false;
  std::vector<Replica> replicas;  // as written; empty when `all`
  bool operator==(const ThrottledReplicaList&) const = default;
};

// Ignores spaces around the value and around each replica. kInvalidArgument names the part that is wrong.
absl::StatusOr<ThrottledReplicaList> ParseThrottledReplicas(absl::string_view value);

class ThrottledReplicas {
 public:
  explicit ThrottledReplicas(BrokerId self) : self_(self) {}

  // Replaces the topic's value. On error the list is as it was.
  absl::Status Update(absl::string_view topic, absl::string_view value);
  void Update(absl::string_view topic, const ThrottledReplicaList& list);
  bool empty() const { return topics_.empty(); }  // no replica of this broker is throttled
  // Called for each partition of each fetch. Costs one hash look-up, or none while no replica is throttled; allocates
  // nothing.
  bool Contains(const TopicPartition& partition) const;

 private:
  struct Topic {
    bool all = false;
    std::vector<int32_t> partitions;  // the ones throttled on this broker, rising; empty when `all`
  };

  BrokerId self_;
  absl::flat_hash_map<std::string, Topic> topics_;  // only topics with a throttled replica on this broker
};

}  // namespace slipstream
