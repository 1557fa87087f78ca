// What a cluster says about its topics besides their leaders.
#pragma once

#include <absl/strings/match.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "log/base/status.h"
#include "session/admin/admin.h"

namespace slipstream {

// Returns true if the rules of this resource apply to the topic: by its name, by a prefix, or by "*".
inline bool AppliesToTopic(const DescribeAclsResource& resource, const std::string& topic) {
  if (resource.resource_type != AclResourceType::kTopic) return false;
  if (resource.pattern_type == AclPatternType::kPrefixed) return absl::StartsWith(topic, resource.resource_name);
  return resource.resource_name == "*" || resource.resource_name == topic;
}

// Returns the number of replicas of each topic. The partition with the fewest counts, because a reassignment adds some.
inline Admin::Result<std::map<std::string, int16_t>> ReadReplicaCounts(Admin& admin) {
  absl::Status asked = absl::UnavailableError("no broker is alive");
  const std::vector<BrokerId> brokers = admin.LiveBrokers();
  const MetadataRequest all_topics;
  MetadataResponse response;
  for (size_t i = 0; i < brokers.size() && !asked.ok(); ++i)
    asked = co_await CallVia(admin.ConnectTo(brokers[i]), all_topics, response);
  if (!asked.ok()) co_return asked;
  std::map<std::string, int16_t> counts;
  for (const auto& topic : response.topics) {
    size_t fewest = topic.partitions.empty() ? 0 : topic.partitions.front().replica_nodes.size();
    for (const auto& partition : topic.partitions) fewest = std::min(fewest, partition.replica_nodes.size());
    if (fewest > 0) counts[topic.name.value_or("")] = static_cast<int16_t>(fewest);
  }
  co_return counts;
}

}  // namespace slipstream
