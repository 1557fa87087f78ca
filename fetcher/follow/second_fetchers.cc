#include "fetcher/follow/second_fetchers.h"

#include <algorithm>

namespace slipstream {

asio::awaitable<void> SecondFetchers::Tend() {
  co_await fetchers_.TendLongLinks();
  const std::map<BrokerId, LeaderLoad> loads = fetchers_.TakeLoads();
  const Clock::TimePoint now = clock_.Now();
  std::erase_if(scalings_, [&](const auto& entry) { return !loads.contains(entry.first); });
  for (const auto& [leader, load] : loads) {
    const ScalingStep step = scalings_[leader].Decide(load, now);
    if (step == ScalingStep::kShare) co_await fetchers_.ShareBulkPartitions(leader);
    if (step == ScalingStep::kEndSecond) co_await fetchers_.EndSecondThread(leader);
  }
}

std::chrono::milliseconds SecondFetchers::pause() const {
  std::chrono::milliseconds pause = fetchers_.has_long_links() ? LinkWidth::kStepPause : FetcherScaling::kPauseMax;
  for (const auto& [leader, scaling] : scalings_) pause = std::min(pause, scaling.pause());
  return pause;
}

}  // namespace slipstream
