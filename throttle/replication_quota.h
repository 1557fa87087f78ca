// A limit of bytes per second, and whether it is exceeded. A broker has three of the same kind (RQ-01): for what it
// sends as leader, fetches as follower, and moves between its log dirs. A quota refuses and delays nothing: the caller
// checks it before it asks for bytes. Pure: time is an argument. Used on one thread; to share a limit between threads,
// use SharedFollowerThrottle or SharedLeaderQuota.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>

#include "log/base/check.h"
#include "throttle/sampled_rate.h"

namespace slipstream {

inline constexpr int64_t kUnlimitedRate = std::numeric_limits<int64_t>::max();  // bytes per second

class ReplicationQuota {
 public:
  using TimePoint = SampledRate::TimePoint;

  ReplicationQuota(QuotaWindows windows, TimePoint now) : rate_(windows, now) {}

  // Sets the limit. It applies at once, also to bytes that were recorded before. REQUIRES: not negative.
  void set_bound(int64_t bytes_per_second) {
    SLIP_CHECK_GE(bytes_per_second, 0);
    bound_ = bytes_per_second;
  }
  int64_t bound() const { return bound_; }

  // Counts bytes. Call it without a limit too, so that a new limit knows what was copied just before.
  void Record(uint64_t bytes, TimePoint now) { rate_.Record(bytes, now); }
  // Returns true if the rate is above the limit, not if it equals the limit.
  bool IsExceeded(TimePoint now) const {
    return bound_ != kUnlimitedRate && rate_.PerSecond(now) > static_cast<double>(bound_);
  }
  double byte_rate(TimePoint now) const { return rate_.PerSecond(now); }  // Kafka's metric byte-rate

 private:
  SampledRate rate_;
  int64_t bound_ = kUnlimitedRate;
};

}  // namespace slipstream
