// Measures what the copies of this process wait for. Like CPU time, the times belong to the process. They are real time
// also in a simulator, and no decision about copying may depend on them.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <string>

#include "log/base/offset.h"
#include "session/endpoint.h"

namespace slipstream {

enum class WaitCause : uint8_t { kSource, kTarget, kStore, kDisk, kThrottle, kCpu };

struct WaitedFor {
  WaitCause cause = WaitCause::kSource;
  BrokerId broker = {};      // -1: the cause is in this process, or is the store
  std::string address = {};  // of the broker

  auto operator<=>(const WaitedFor&) const = default;
};

// Runs while at least one WaitTimer is on it, so it gains at most a second per second. Lives as long as the process.
class WaitClock;

// Any thread may call these. They take a lock of the process, so a loop should keep its clocks.
WaitClock* WaitClockOf(WaitCause cause);
WaitClock* WaitClockOf(WaitCause cause, BrokerId broker, const Endpoint& endpoint);
// Returns nullptr if `brokers` lacks the broker.
WaitClock* WaitClockOf(WaitCause cause, BrokerId broker, const std::map<BrokerId, Endpoint>& brokers);

using WaitTimes = std::map<WaitedFor, std::chrono::nanoseconds>;
// Returns the times of all clocks that have run, including the waits that have not ended.
WaitTimes ReadWaitClocks();

// Keeps a clock running. With nullptr it costs one comparison. Used on one thread.
class WaitTimer {
 public:
  WaitTimer() = default;
  explicit WaitTimer(WaitClock* clock) { Set(clock); }
  ~WaitTimer() { Set(nullptr); }
  WaitTimer(const WaitTimer&) = delete;
  WaitTimer& operator=(const WaitTimer&) = delete;

  void Set(WaitClock* clock) {
    if (clock != clock_) Change(clock);
  }

 private:
  void Change(WaitClock* clock);

  WaitClock* clock_ = nullptr;
};

// The clocks of a loop that fetches from one broker.
struct FetchClocks {
  // Without a broker, as in a move between log dirs, all clocks are nullptr.
  static FetchClocks Of(BrokerId broker, const Endpoint& endpoint);

  // Returns the clock for the next fetch. A broker enforces its quota by delaying the request after a throttled one.
  WaitClock* AfterResponse(int32_t throttle_time_ms, bool is_behind) const {
    if (throttle_time_ms > 0) return quota;
    return is_behind ? source : nullptr;
  }

  WaitClock *source = nullptr, *quota = nullptr, *throttle = nullptr, *disk = nullptr;
};

}  // namespace slipstream
