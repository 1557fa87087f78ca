// Boost.Asio for the rest of the code, which names it `asio`.
#pragma once

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <exception>

namespace slipstream {
namespace asio = boost::asio;

// `auto [error, ...] = co_await socket.async_...(kAwait)` returns errors as values and does not throw.
inline constexpr auto kAwait = asio::as_tuple(asio::use_awaitable);

// Pass it to co_spawn for a coroutine that nobody waits for. An exception then leaves io_context::run and ends the
// thread; asio::detached would drop it silently.
struct RethrowException {
  void operator()(const std::exception_ptr& thrown) const {
    if (thrown) std::rethrow_exception(thrown);
  }
};

// Returns once the thread's other coroutines have had a turn.
inline asio::awaitable<void> LetOthersRun() { co_await asio::post(co_await asio::this_coro::executor, kAwait); }
}  // namespace slipstream
