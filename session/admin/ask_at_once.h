// Sends requests without waiting for the responses between them, so that a far cluster costs one round trip.
#pragma once

#include <absl/status/status.h>

#include <vector>

#include "log/asio.h"
#include "log/task_group.h"

namespace slipstream {

// Awaits `ask(part)` for all parts at the same time, and returns the first error. `ask` outlives the call.
template <class Part, class Ask>
asio::awaitable<absl::Status> AskAtOnce(asio::io_context& io, std::vector<Part> parts, const Ask& ask) {
  absl::Status result;
  const auto run = [&](const Part& part) -> asio::awaitable<void> {
    const absl::Status asked = co_await ask(part);
    result.Update(asked);
  };
  TaskGroup tasks(io);
  for (const Part& part : parts) tasks.Spawn(run(part));
  co_await tasks.WaitForAll();
  co_return result;
}

}  // namespace slipstream
