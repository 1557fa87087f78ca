// Limits how often one partition's events may cause work that visits all partitions. A few visits in a row are free,
// so that a start or an election is not slowed down. Plain data.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace slipstream {

class VisitPace {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // In the long run, visits are this far apart for each partition.
  explicit VisitPace(std::chrono::nanoseconds per_partition) : per_partition_(per_partition) {}

  // Counts a visit. The next one waits for `interval_max` at most.
  void OnVisit(size_t partitions, std::chrono::nanoseconds interval_max, TimePoint now) {
    if (partitions < kPartitionsMin) return;
    const std::chrono::nanoseconds interval = std::min(per_partition_ * static_cast<int64_t>(partitions), interval_max);
    paid_at_ = std::max(paid_at_, now) + interval;
    next_at_ = std::min(paid_at_ - kFreeVisits * interval, now + interval);
  }
  TimePoint next_at() const { return next_at_; }  // the earliest time for the next visit

 private:
  static constexpr size_t kPartitionsMin = 1'000;  // a visit of fewer costs too little to wait for
  static constexpr int kFreeVisits = 8;

  const std::chrono::nanoseconds per_partition_;
  TimePoint paid_at_ = TimePoint::min(), next_at_ = TimePoint::min();
};

}  // namespace slipstream
