// How many refreshes of the metadata in a row said the same, for example that a partition does not exist.
#pragma once

#include <chrono>

#include "log/base/clock.h"

namespace slipstream {

// Plain data. Before the follower gives up a copy, several refreshes over some time must agree. One response is not
// enough, nor are several at once: they may all come from a broker that has only just started (KAFKA-13127).
class RepeatedFinding {
 public:
  void Add(Clock::TimePoint now) {
    if (count_++ == 0) since_ = now;
  }
  bool Confirmed(Clock::TimePoint now, std::chrono::nanoseconds time_min) const {
    return count_ >= 3 && now - since_ >= time_min;
  }

 private:
  int count_ = 0;
  Clock::TimePoint since_;  // the first time
};

}  // namespace slipstream
