// Lets a coroutine wait for a call that blocks.
#pragma once

#include <absl/status/status.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/thread_pool.hpp>

#include <functional>
#include <utility>

#include "log/base/asio.h"

namespace slipstream {

inline asio::awaitable<absl::Status> CallBlocking(std::function<absl::Status()> work) { co_return work(); }

// Runs `work` on a thread of the pool, and continues on the caller's.
inline asio::awaitable<absl::Status> OnPool(asio::thread_pool& pool, std::function<absl::Status()> work) {
  return asio::co_spawn(pool, CallBlocking(std::move(work)), asio::use_awaitable);
}

}  // namespace slipstream
