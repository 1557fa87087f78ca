// Coroutines that run beside each other, so that their owner can wait for the end of all.
#pragma once

#include <boost/asio/co_spawn.hpp>

#include <exception>
#include <utility>

#include "log/async_event.h"

namespace slipstream {

// Used on one thread.
class TaskGroup {
 public:
  explicit TaskGroup(asio::io_context& io) : io_(io), ended_(io.get_executor()) {}

  void Spawn(asio::awaitable<void> task) {
    ++running_;
    asio::co_spawn(io_, std::move(task), [this](const std::exception_ptr& thrown) {
      if (thrown) std::rethrow_exception(thrown);
      --running_;
      ended_.NotifyAll();
    });
  }
  asio::awaitable<void> WaitForAll() {
    while (running_ > 0) co_await ended_.Wait();
  }

 private:
  asio::io_context& io_;
  AsyncEvent ended_;
  int running_ = 0;
};

}  // namespace slipstream
