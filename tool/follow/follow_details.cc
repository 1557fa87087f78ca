#include "tool/follow/follow_details.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "tool/output/metrics_json.h"

namespace slipstream {
namespace {

// Returns at most `partitions_max` partitions, sorted by name. If there are more, it chooses those with trouble, then
// those with the largest lag.
nlohmann::json PartitionStates(const TopicFollower& follower, int32_t partitions_max) {
  nlohmann::json states = nlohmann::json::array();
  if (partitions_max == 0) return states;
  std::vector<PartitionSnapshot> partitions = follower.PartitionSnapshots();
  if (const auto shown = static_cast<size_t>(partitions_max); partitions.size() > shown) {
    std::ranges::stable_sort(partitions, {}, [](const PartitionSnapshot& partition) {
      return std::pair(partition.state, -partition.lag.value_or(0));
    });
    partitions.resize(shown);
    std::ranges::sort(partitions, {}, &PartitionSnapshot::partition);
  }
  for (const PartitionSnapshot& partition : partitions) states.push_back(ToJson(partition));
  return states;
}

}  // namespace

nlohmann::json FollowDetails(TopicFollower& follower, int32_t partitions_max) {
  const FollowMetrics metrics = follower.Metrics();
  return {{"partition_states", PartitionStates(follower, partitions_max)},
          {"throttled_bytes_per_second", metrics.throttled_byte_rate},
          {"fetchers", ToJson(metrics.fetchers)},
          {"movers", ToJson(metrics.movers)}};
}

}  // namespace slipstream
