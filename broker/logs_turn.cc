#include "broker/logs_turn.h"

#include <boost/asio/steady_timer.hpp>

#include <chrono>

namespace slipstream {

// Asks again every millisecond. Threads seldom meet here, and without a list of waiters a thread may end at any time.
asio::awaitable<LogsTurn::Held> LogsTurn::Take() const {
  if (shared_ == nullptr) co_return nullptr;
  if (shared_->taken.exchange(true)) {
    asio::steady_timer pause(co_await asio::this_coro::executor);
    ++shared_->waiting;
    do {
      pause.expires_after(std::chrono::milliseconds(1));
      co_await pause.async_wait(asio::use_awaitable);
    } while (shared_->taken.exchange(true));
    --shared_->waiting;
  }
  logs_->UseQueue(*queue_);
  co_return Held(shared_.get(), [shared = shared_](void*) { shared->taken = false; });
}

}  // namespace slipstream
