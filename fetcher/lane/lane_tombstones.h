// Keeps the TombstoneState of the replicas that a lane follows. Used on the lane's thread.
#pragma once

#include <optional>

#include "fetcher/fetch_events.h"
#include "fetcher/fetcher_config.h"
#include "fetcher/lane/followed_partition.h"

namespace slipstream {

class LaneTombstones {
 public:
  // Both outlive this.
  LaneTombstones(const FetcherConfig& config, FetchEvents& events) : config_(config), events_(events) {}

  void OnRequestBuilt() { asked_at_ = config_.clock->WallTime(); }
  // Call it before the partition's part of a response is accepted. `has_hole`: compaction has removed some of its
  // offsets. Returns the offset from which the log must be copied again instead; nullopt: accept it.
  std::optional<Offset> OnResponse(FollowedPartition& partition, Offset leader_bound, bool has_hole);
  void OnResponseProcessed() { lags_as_of_ = asked_at_; }

  // Brings the state up to date. Call it from time to time, since no response names an idle partition.
  void Update(FollowedPartition& partition);

 private:
  void NoteHole(FollowedPartition& partition);

  const FetcherConfig& config_;
  FetchEvents& events_;
  // Lags are dated by the request, because the process may have been suspended before it read the response.
  Timestamp asked_at_, lags_as_of_;
};

}  // namespace slipstream
