// Decides when a mirror says that partitions wait for one broker of a cluster that still responds.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "fetcher/follow_notice.h"
#include "tool/status/run_status.h"

namespace slipstream {

class LongWaits {
 public:
  static constexpr std::chrono::seconds kLookInterval{15};  // elections take less

  // Returns a warning if partitions have waited at the last look too. No other one follows until none waits.
  std::optional<FollowNotice> Look(const std::vector<PartitionStatus>& partitions);

 private:
  std::set<std::pair<std::string, TopicPartition>> waiting_;  // with their flows
  bool has_warned_ = false;
};

}  // namespace slipstream
