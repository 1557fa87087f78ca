// Checks what clients ask about topics, and places new partitions. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/requests/api_error.h"
#include "broker/topic_settings.h"
#include "controller/controller_context.h"

namespace slipstream {

using ReplicaLists = std::vector<std::vector<BrokerId>>;  // of each partition, the preferred leader first

struct WantedTopic {
  std::string name;
  int32_t partitions = 1;
  int16_t replication_factor = -1;  // -1: the default
  TopicSettings settings = {};
  ReplicaLists replicas = {};  // if there are any, they replace the two numbers
};

struct PartitionPlan {
  ApiError error;
  ReplicaLists replicas = {};  // of the new partitions; empty after an error
  bool lacks_brokers = false;  // the error passes once more of them are alive
};

inline constexpr int16_t kDefaultReplicationFactor = 3;

// What a new topic gets unless it says otherwise.
struct NewTopicDefaults {
  TopicConfig config;
  int16_t replication_factor = kDefaultReplicationFactor;
  // The highest min.insync.replicas that a user has set for a broker. The built-in default does not count, since it
  // adapts to topics with one replica.
  int32_t written_min_isr = 1;
};

ApiError CheckTopicExists(const std::string& topic, const ControllerContext& context);
// Refuses fewer replicas than a min.insync.replicas that a user has set, in `settings` or for a broker. The cap at a
// partition's replicas would otherwise lower it silently.
ApiError CheckWrittenMinIsr(size_t replicas, const TopicSettings& settings, const NewTopicDefaults& defaults);
// The same for the target of a reassignment. It may stay as small as it is.
ApiError CheckTarget(const TopicPartition& partition, size_t replicas, const NewTopicDefaults& defaults,
                     const ControllerContext& context);
// The same for a topic's new min.insync.replicas.
ApiError CheckNewMinIsr(const std::string& topic, const TopicSettings& settings, const ControllerContext& context);
PartitionPlan PlanTopic(const WantedTopic& topic, const NewTopicDefaults& defaults, const ControllerContext& context);
// `count`: of the old and the new partitions. `wanted`: the replicas of the new ones; nullptr: any.
PartitionPlan PlanMorePartitions(const std::string& topic, int32_t count, const ReplicaLists* wanted,
                                 const NewTopicDefaults& defaults, const ControllerContext& context);

}  // namespace slipstream
