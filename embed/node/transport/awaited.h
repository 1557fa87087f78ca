// Lets a coroutine wait for the result of a callback, which may run on another thread.
#pragma once

#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "log/base/asio.h"

namespace slipstream::node {

using Time = std::chrono::steady_clock::time_point;
inline Time Now() { return std::chrono::steady_clock::now(); }

// Used on the thread of `io`, which outlives all setters. The coroutine may stop waiting at any time.
template <class T>
class Awaited {
 public:
  explicit Awaited(asio::io_context& io) : state_(std::make_shared<State>(io)) {}

  // Returns a function that any thread may call, once.
  auto setter() const {
    return [state = state_](T value) {
      asio::post(state->io, [state, value = std::move(value)]() mutable {
        state->value = std::move(value);
        state->timer.cancel();
      });
    };
  }

  // Returns true if the value has come.
  asio::awaitable<bool> WaitUntil(Time end) {
    if (!state_->value) {
      state_->timer.expires_at(end);
      (void)co_await state_->timer.async_wait(kAwait);
    }
    co_return state_->value.has_value();
  }
  asio::awaitable<T> Wait() {
    co_await WaitUntil(Time::max());
    co_return Take();
  }
  T Take() { return *std::move(state_->value); }  // REQUIRES: it has come

 private:
  struct State {
    asio::io_context& io;
    asio::steady_timer timer{io};
    std::optional<T> value = {};
  };
  std::shared_ptr<State> state_;
};

inline asio::awaitable<void> SleepUntil(Time end) {
  asio::steady_timer timer(co_await asio::this_coro::executor, end);
  (void)co_await timer.async_wait(kAwait);
}

}  // namespace slipstream::node
