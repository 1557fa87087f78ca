// Sends requests without waiting for the responses between them, so that a far cluster costs one round trip.
#pragma once

#include <absl/status/status.h>

#include <algorithm>
#include <vector>

#include "log/base/asio.h"
#include "log/base/task_group.h"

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

// Awaits `ask(index)` for each index below `count`, at most `at_once_max` at the same time. Returns their results by
// index. `ask` outlives the call.
template <class Ask>
asio::awaitable<std::vector<absl::Status>> AskEachIndex(asio::io_context& io, size_t count, size_t at_once_max,
                                                        const Ask& ask) {
  std::vector<absl::Status> results(count);
  size_t next = 0;
  const auto run = [&]() -> asio::awaitable<void> {
    while (next < count) {
      const size_t index = next++;
      const absl::Status asked = co_await ask(index);
      results[index] = asked;
    }
  };
  TaskGroup tasks(io);
  for (size_t i = 0; i < std::min(count, at_once_max); ++i) tasks.Spawn(run());
  co_await tasks.WaitForAll();
  co_return results;
}

}  // namespace slipstream
