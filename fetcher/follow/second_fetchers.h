// Starts and ends a second fetcher thread for each leader, as that leader's FetcherScaling decides. Leaders at the end
// of a long link get more: see FetcherManager::TendLongLinks. Used on the control thread.
#pragma once

#include <chrono>
#include <map>

#include "fetcher/fetcher_manager.h"
#include "fetcher/threads/fetcher_scaling.h"

namespace slipstream {

class SecondFetchers {
 public:
  // Both outlive this. REQUIRES: num_replica_fetchers of `fetchers` is 1.
  SecondFetchers(FetcherManager& fetchers, Clock& clock) : fetchers_(fetchers), clock_(clock) {}

  // Decides for each leader, and does that. Call it again after pause(). REQUIRES: no Add or Remove of the manager is
  // running.
  asio::awaitable<void> Tend();
  std::chrono::milliseconds pause() const;

 private:
  FetcherManager& fetchers_;
  Clock& clock_;
  std::map<BrokerId, FetcherScaling> scalings_;  // of the leaders that have a thread
};

}  // namespace slipstream
