// Runs the main coroutine of a command.
#pragma once

#include <boost/asio/co_spawn.hpp>

#include <exception>
#include <utility>

#include "log/base/asio.h"

namespace slipstream {

// Runs `io` on this thread until `work` has ended, and returns its result. Then stops `io`: timers and an IoQueue would
// keep it running. Throws what `work` throws.
template <class Result>
Result RunMain(asio::io_context& io, asio::awaitable<Result> work) {
  Result result{};
  asio::co_spawn(io, std::move(work), [&](const std::exception_ptr& thrown, Result ended) {
    if (thrown) std::rethrow_exception(thrown);
    result = std::move(ended);
    io.stop();
  });
  io.run();
  return result;
}

}  // namespace slipstream
