// Knows which leaders are lost. Makes one notice when a leader is lost, and one when it is back or replaced.
#pragma once

#include <absl/status/status.h>

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "fetcher/follow_notice.h"
#include "log/base/offset.h"
#include "session/endpoint.h"

namespace slipstream {

// Plain data. Several fetcher threads may report the same about a leader; only the first report makes a notice.
class LeaderWatch {
 public:
  // The leader does not respond. `partitions`: how many of ours it leads. Returns nullopt if it leads none, or is
  // known to be lost already.
  std::optional<FollowNotice> OnLost(BrokerId leader, size_t partitions, const absl::Status& why);
  // The leader responded. nullopt: it was not lost.
  std::optional<FollowNotice> OnReached(BrokerId leader, const Endpoint& endpoint);
  // Partitions have new leaders. Forgets lost leaders that lead none of our partitions any more, with a notice for
  // each.
  std::vector<FollowNotice> OnLeadersChanged(const std::set<BrokerId>& leading);
  // Call after each refresh of the metadata. `failures`: refreshes that failed in a row; 0: the last one succeeded.
  // Returns nullopt for the first few failures, and while any leader is lost, because that was reported already.
  // Reports at once that a broker now belongs to another cluster (kFailedPrecondition).
  std::optional<FollowNotice> OnMetadata(int failures, const absl::Status& why);
  bool IsLost(BrokerId leader) const { return lost_.contains(leader); }
  bool AnyLost() const { return !lost_.empty(); }
  // Returns why the partitions of this leader stand still; nullopt: they do not, or the cause has no name.
  std::optional<TroubleKind> TroubleAt(BrokerId leader) const;

 private:
  std::map<BrokerId, std::optional<TroubleKind>> lost_;  // as reported
  bool cluster_lost_ = false;
  std::string other_cluster_;  // the last error about it
};

}  // namespace slipstream
