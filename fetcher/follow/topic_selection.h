// Which topics and partitions of a cluster are copied, as the user selected them.
#pragma once

#include <absl/status/status.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "fetcher/follow/notice_reporter.h"
#include "fetcher/topic_patterns.h"
#include "session/cluster_metadata.h"

namespace slipstream {

class TopicSelection {
 public:
  // `partitions`: see FollowConfig.
  TopicSelection(TopicPatterns patterns, TopicPatterns exclude, std::map<std::string, std::set<int32_t>> partitions,
                 bool exclude_internal_topics, NoticeReporter& reporter)
      : patterns_(std::move(patterns)),
        exclude_(std::move(exclude)),
        partitions_(std::move(partitions)),
        exclude_internal_topics_(exclude_internal_topics),
        reporter_(reporter) {}

  // Reports the patterns that match no topic. With `until_caught_up`, returns kNotFound if none matches one.
  absl::Status CheckPatterns(const ClusterMetadata& metadata, bool until_caught_up);
  // Reports patterns that matched no topic before and match one now.
  void CheckMissedPatterns(const ClusterMetadata& metadata);
  bool any_missed() const { return !missed_patterns_.empty(); }

  bool Selects(const std::string& name, const TopicMetadata& topic);
  bool SelectsPartition(const std::string& topic, int32_t partition) const;

 private:
  TopicNames NamesIn(const ClusterMetadata& metadata) const;

  TopicPatterns patterns_, exclude_;
  std::map<std::string, std::set<int32_t>> partitions_;
  bool exclude_internal_topics_;
  NoticeReporter& reporter_;
  std::vector<std::string> missed_patterns_;  // reported to match no topic
  std::set<std::string> too_slow_;            // topics that a pattern takes too long for
};

}  // namespace slipstream
