// Lets calls with results of different types run at the same time, so that a far cluster costs one round trip.
#pragma once

#include <utility>

#include "log/base/asio.h"

namespace slipstream {

// Returns a task for TaskGroup::Spawn. `result`, and all that `call` refers to, outlive it.
template <class Result>
asio::awaitable<void> StoreResult(asio::awaitable<Result> call, Result& result) {
  result = co_await std::move(call);
}

}  // namespace slipstream
