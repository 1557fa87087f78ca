// A rate per second over about the last minute, like the one-minute rate of Kafka's meters. The older an event, the
// less it counts: after one minute 1/e. The rate is updated when it is read, so it needs no timer.
#pragma once

#include <cmath>
#include <cstdint>

#include "log/base/clock.h"

namespace slipstream {

class OneMinuteRate {
 public:
  using TimePoint = Clock::TimePoint;

  explicit OneMinuteRate(TimePoint began = TimePoint()) : at_(began) {}

  // Returns the rate. `total`: the count since `began`, which only grows. For the first kFirstSeconds it is the average
  // since `began`, so that a burst at the start does not distort the rate for a minute.
  double Update(uint64_t total, TimePoint now) {
    const double seconds = std::chrono::duration<double>(now - at_).count();
    if (seconds <= 0) return per_second_;
    const double recent = static_cast<double>(total - total_) / seconds;
    if (!looked_ && seconds < kFirstSeconds) return recent;
    per_second_ += (looked_ ? 1 - std::exp(-seconds / 60) : 1) * (recent - per_second_);
    looked_ = true;
    at_ = now;
    total_ = total;
    return per_second_;
  }

 private:
  static constexpr double kFirstSeconds = 5;  // the update interval of Kafka's meters

  TimePoint at_;
  uint64_t total_ = 0;
  bool looked_ = false;
  double per_second_ = 0;
};

}  // namespace slipstream
