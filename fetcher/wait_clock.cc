#include "fetcher/wait_clock.h"

#include <mutex>

namespace slipstream {

class WaitClock {
 public:
  void AddTimer() {
    const std::lock_guard lock(mutex_);
    if (timers_++ == 0) since_ = std::chrono::steady_clock::now();
  }
  void RemoveTimer() {
    const std::lock_guard lock(mutex_);
    if (--timers_ == 0) ended_ += std::chrono::steady_clock::now() - since_;
  }
  std::chrono::nanoseconds Read() {
    const std::lock_guard lock(mutex_);
    return timers_ == 0 ? ended_ : ended_ + (std::chrono::steady_clock::now() - since_);
  }

 private:
  std::mutex mutex_;
  size_t timers_ = 0;
  std::chrono::steady_clock::time_point since_;
  std::chrono::nanoseconds ended_{0};
};

namespace {

struct AllWaitClocks {
  // Never destroyed: a library's fetcher threads may outlive main.
  static AllWaitClocks& Get() {
    static auto* const all = new AllWaitClocks;
    return *all;
  }
  WaitClock* Of(const WaitedFor& what) {
    const std::lock_guard lock(mutex);
    return &clocks[what];
  }

  std::mutex mutex;
  std::map<WaitedFor, WaitClock> clocks;
};

}  // namespace

WaitClock* WaitClockOf(WaitCause cause) { return AllWaitClocks::Get().Of({cause}); }

WaitClock* WaitClockOf(WaitCause cause, BrokerId broker, const Endpoint& endpoint) {
  return AllWaitClocks::Get().Of({cause, broker, endpoint.ToString()});
}

WaitClock* WaitClockOf(WaitCause cause, BrokerId broker, const std::map<BrokerId, Endpoint>& brokers) {
  const auto found = brokers.find(broker);
  return found == brokers.end() ? nullptr : WaitClockOf(cause, broker, found->second);
}

WaitTimes ReadWaitClocks() {
  AllWaitClocks& all = AllWaitClocks::Get();
  const std::lock_guard lock(all.mutex);
  WaitTimes times;
  for (auto& [what, clock] : all.clocks)
    if (const std::chrono::nanoseconds time = clock.Read(); time.count() > 0) times.emplace(what, time);
  return times;
}

void WaitTimer::Change(WaitClock* clock) {
  if (clock_ != nullptr) clock_->RemoveTimer();
  clock_ = clock;
  if (clock_ != nullptr) clock_->AddTimer();
}

FetchClocks FetchClocks::Of(BrokerId broker, const Endpoint& endpoint) {
  if (broker < BrokerId{0}) return {};
  return {.source = WaitClockOf(WaitCause::kSource, broker, endpoint),
          .quota = WaitClockOf(WaitCause::kThrottle, broker, endpoint),
          .throttle = WaitClockOf(WaitCause::kThrottle),
          .disk = WaitClockOf(WaitCause::kDisk)};
}

}  // namespace slipstream
