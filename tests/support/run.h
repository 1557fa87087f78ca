// Runs an io_context in a test: until a condition holds, or one coroutine to its end.
#pragma once

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>

#include <chrono>
#include <exception>
#include <optional>
#include <source_location>
#include <utility>

#include "log/base/asio.h"
#include "log/base/check.h"
#include "tests/support/patience.h"

namespace slipstream {

// Fails the test at `where`, and quotes the statement there.
void FailWaitingAt(const std::source_location& where);

// Runs `io` until `condition` holds. After kPatience, fails the test with the caller's line, which says what was waited
// for. Other threads may make the condition true too: it is checked after each handler and every 10 ms.
template <typename Condition>
void RunUntil(asio::io_context& io, Condition condition,
              const std::source_location& where = std::source_location::current()) {
  const auto give_up_at = std::chrono::steady_clock::now() + kPatience;
  {
    const auto work = asio::make_work_guard(io);  // the next handler may be on its way from another thread
    io.restart();
    while (!condition()) {
      if (std::chrono::steady_clock::now() > give_up_at) return FailWaitingAt(where);
      io.run_one_for(std::chrono::milliseconds(10));
    }
  }
  io.restart();  // if no work is left, the end of `work` has stopped it
}

// Runs `work` to its end on an io_context of its own, together with everything that it starts.
template <typename T>
T RunToEnd(asio::awaitable<T> work) {
  asio::io_context context;
  std::optional<T> result;
  asio::co_spawn(context, std::move(work), [&result](std::exception_ptr error, T value) {
    if (error) std::rethrow_exception(error);
    result = std::move(value);
  });
  context.run();
  SLIP_CHECK(result.has_value());
  return *std::move(result);
}

}  // namespace slipstream
