// A first-come, first-served semaphore for the coroutines of one thread. For example, a log takes one append at a time,
// but several connections may produce to it at once.
#pragma once

#include <boost/asio/steady_timer.hpp>

#include <deque>  // released programs may rely on it
#include <list>
#include <memory>

#include "log/base/asio.h"

namespace slipstream {

class AppendTurn;

struct ReleaseTurn {
  void operator()(AppendTurn* turn) const;
};
// A turn that was taken. It is released when this is reset or destroyed.
using HeldTurn = std::unique_ptr<AppendTurn, ReleaseTurn>;

class AppendTurn {
 public:
  AppendTurn() = default;
  explicit AppendTurn(int at_once) : free_(at_once) {}  // for work of which several may run

  // Waits until all earlier callers have called Release. The caller must call Release after its append.
  asio::awaitable<void> Take();
  void Release();
  HeldTurn TakeIfFree();                      // nullptr: Take would wait
  bool is_free() const { return free_ > 0; }  // Take would not wait

 private:
  int free_ = 1;
  std::list<asio::steady_timer*> waiting_;  // longest wait first; each timer is a local variable of Take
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
