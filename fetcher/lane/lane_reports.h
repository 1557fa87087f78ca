// What a lane reports: events, counters, and whether its leader can be reached. On the lane's thread.
#pragma once

#include <string>

#include "fetcher/fetch_events.h"
#include "fetcher/fetcher_metrics.h"
#include "fetcher/partition_progress.h"
#include "session/leader_endpoint.h"

namespace slipstream {

class LaneReports {
 public:
  // All outlive this. `leader_reached` is shared by the lanes of a thread: true once LeaderReached was reported after
  // the last LeaderLost.
  LaneReports(FetchEvents& all_events, FetchCounters& all_counters, LaneCounters& lane_counters,
              const LeaderEndpoint& leader, bool& leader_reached)
      : events(all_events),
        counters(all_counters),
        lane(lane_counters),
        leader_(leader),
        leader_reached_(leader_reached) {}

  void LeaderInDoubt(const std::string& why) { events.OnLeaderInDoubt(leader_.broker_id(), why); }
  void LeaderReached() {
    ++responses_;
    if (leader_reached_) return;
    leader_reached_ = true;
    events.OnLeaderReached(leader_.broker_id(), leader_.endpoint());
  }
  void LeaderLost(const absl::Status& why) {
    leader_reached_ = false;
    lane.leader_losses.fetch_add(1, std::memory_order_relaxed);
    events.OnLeaderLost(leader_.broker_id(), why);
  }
  uint64_t responses() const { return responses_; }  // to fetches of this lane
  BrokerId leader_id() const { return leader_.broker_id(); }
  std::string leader_address() const { return leader_.endpoint().ToString(); }
  void CountFetchError() { counters.fetch_errors.fetch_add(1, std::memory_order_relaxed); }

  FetchEvents& events;
  FetchCounters& counters;  // of all fetchers
  LaneCounters& lane;

 private:
  const LeaderEndpoint& leader_;
  bool& leader_reached_;
  uint64_t responses_ = 0;
};

}  // namespace slipstream
