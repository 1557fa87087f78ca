// Queues the appends to one partition. A log takes one append at a time, but several connections may produce to it at
// once. Used on the log's thread.
#pragma once

#include <boost/asio/steady_timer.hpp>

#include <deque>

#include "log/asio.h"

namespace slipstream {

class AppendTurn {
 public:
  // Waits until all earlier callers have called Release. The caller must call Release after its append.
  asio::awaitable<void> Take();
  void Release();

 private:
  bool taken_ = false;
  std::deque<asio::steady_timer*> waiting_;  // longest wait first; each timer is a local variable of Take
};

// Releases a turn that was taken, at the end of its scope: also after an exception.
class TurnRelease {
 public:
  explicit TurnRelease(AppendTurn& turn) : turn_(turn) {}
  ~TurnRelease() { turn_.Release(); }
  TurnRelease(const TurnRelease&) = delete;
  TurnRelease& operator=(const TurnRelease&) = delete;

 private:
  AppendTurn& turn_;
};

}  // namespace slipstream
