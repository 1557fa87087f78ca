// Decides when a mirror says that partitions stand still although both clusters respond, as with one silent broker.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "fetcher/follow_notice.h"
#include "tool/status/run_status.h"

namespace slipstream {

class LongWaits {
 public:
  static constexpr std::chrono::seconds kLookInterval{15};  // elections take less

  // Returns a warning for the partitions of one flow that have waited at the last look too, and for the same reason.
  // It names a partition once for each wait.
  std::optional<FollowNotice> Look(const std::vector<PartitionStatus>& partitions);

 private:
  struct Wait {
    std::string reason;
    bool is_named = false;
  };

  std::map<std::pair<std::string, TopicPartition>, Wait> waits_;  // by flow and partition
};

}  // namespace slipstream
