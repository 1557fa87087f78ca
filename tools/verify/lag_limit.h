// What a comparison does about a side that lacks the newest records of the other one.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "tools/common/warning_sink.h"

namespace slipstream {

// Shared by the threads of one comparison.
class LagLimit {
 public:
  static constexpr std::chrono::seconds kStallMax{30};

  // `lag_max`: of --max-lag, which accepts a smaller lag at once. Without it, and with `may_wait`, the comparison waits
  // for the records that were there when it began with their partition.
  LagLimit(std::optional<int64_t> lag_max, bool may_wait, WarningSink warn)
      : lag_max_(lag_max), warn_(std::move(warn)), waits_(may_wait && !lag_max) {}

  bool Allows(int64_t lag) const { return lag <= lag_max_.value_or(lag); }
  // Is false once a partition has stalled: the exit code is certain then, and each further one would take as long.
  bool waits() const { return waits_; }

 private:
  friend class CatchUpWait;

  const std::optional<int64_t> lag_max_;
  const WarningSink warn_;
  std::atomic<bool> waits_, has_announced_ = false;
};

// The wait for one partition. It reads no clock.
class CatchUpWait {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // Both outlive this.
  CatchUpWait(LagLimit& limit, const TopicPartition& partition) : limit_(limit), partition_(partition) {}

  // Takes the end of the lagging side, and returns the pause before the next look; nullopt: the wait is over.
  std::optional<std::chrono::milliseconds> NextPause(Offset end, TimePoint now);
  bool has_stalled() const { return has_stalled_; }  // the lag is a difference

 private:
  LagLimit& limit_;
  const TopicPartition& partition_;
  std::optional<Offset> end_;
  TimePoint began_at_, moved_at_;
  bool has_stalled_ = false;
};

}  // namespace slipstream
