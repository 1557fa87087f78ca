// Notices partitions that have had no leader for longer than an election takes.
#pragma once

#include <absl/functional/function_ref.h>

#include <map>
#include <optional>

#include "fetcher/follow_notice.h"
#include "log/base/clock.h"
#include "session/client/cluster_metadata.h"

namespace slipstream {

// Plain data.
class LeaderlessWatch {
 public:
  // Call it after each refresh of the metadata. Returns one notice for the partitions that the user has not heard of.
  std::optional<FollowNotice> Look(const ClusterMetadata& metadata, Clock::TimePoint now,
                                   absl::FunctionRef<bool(const TopicPartition&)> is_read);

 private:
  struct Leaderless {
    Clock::TimePoint since;
    bool is_reported = false;
  };
  std::map<TopicPartition, Leaderless> partitions_;
};

}  // namespace slipstream
