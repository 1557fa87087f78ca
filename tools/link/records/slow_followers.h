// Finds the brokers of the target that fetch much more slowly than another one. Pure: times are arguments.
//
// A link keeps records in memory until its followers have them. A slow follower would then set the pace for all.
#pragma once

#include <chrono>
#include <map>
#include <set>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"

namespace slipstream {

class SlowFollowers {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::milliseconds kLookEvery{200};

  // Call it every kLookEvery while the memory is full. `lags`: for each follower of a busy partition, whether it lacks
  // records. A follower is slow if it does at five looks in a row, while another one has all records at four of them.
  void Look(const std::map<BrokerId, bool>& lags, TimePoint now);
  // Returns the slow ones. Each gets another chance after a minute.
  std::set<BrokerId> At(TimePoint now) const;

 private:
  int looks_ = 0;
  TimePoint looked_at_;
  struct Seen {
    int lagging = 0, complete = 0;  // looks
  };
  std::map<BrokerId, Seen> seen_;
  std::map<BrokerId, TimePoint> slow_until_;
};

}  // namespace slipstream
