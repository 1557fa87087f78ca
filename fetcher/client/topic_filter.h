// Decides which topics of a cluster the user's patterns select. Pure.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "fetcher/topic_patterns.h"
#include "log/base/status.h"
#include "session/client/cluster_metadata.h"

namespace slipstream {

// Returns true for a topic that each cluster writes for itself, such as __consumer_offsets. Kafka does not
// mark the one of its tiered storage as internal.
inline bool IsInternal(const std::string& name, const TopicMetadata& topic) {
  return topic.internal || IsInternalTopic(name) || name == "__remote_log_metadata";
}

// Selects no internal topic. Errors are those of TopicPatterns::Matches.
struct TopicFilter {
  const TopicPatterns &topics, &exclude;

  absl::StatusOr<bool> Matches(const std::string& name) const {
    SLIP_ASSIGN_OR_RETURN(const bool is_included, topics.Matches(name));
    if (!is_included) return false;
    SLIP_ASSIGN_OR_RETURN(const bool is_excluded, exclude.Matches(name));
    return !is_excluded;
  }

  absl::StatusOr<std::vector<std::string>> Select(const ClusterMetadata& cluster) const {
    std::vector<std::string> selected;
    for (std::string& name : Offered(cluster)) {
      SLIP_ASSIGN_OR_RETURN(const bool matches, Matches(name));
      if (matches) selected.push_back(std::move(name));
    }
    return selected;
  }

  static std::vector<std::string> Offered(const ClusterMetadata& cluster) {
    std::vector<std::string> names;
    for (const auto& [name, topic] : cluster.topics)
      if (!IsInternal(name, topic) && !topic.partitions.empty()) names.push_back(name);
    return names;
  }
};

}  // namespace slipstream
