#include "session/client/port_watch.h"

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <utility>

namespace slipstream {
namespace {

// A process that ends may still accept for a moment, so the first pauses are short.
constexpr std::chrono::milliseconds kPortPauseMin{2}, kPortPauseMax{200};
constexpr std::chrono::milliseconds kPortConnectMax{2'000};
// A machine that loses power leaves the connection open, and the end of its next process would go unnoticed.
constexpr std::chrono::milliseconds kPortConnectionLife{10'000};

}  // namespace

std::shared_ptr<PortWatch> PortWatch::Open(asio::io_context& io, Endpoint endpoint,
                                           std::function<void(PortRefusal)> refused) {
  std::shared_ptr<PortWatch> watch(new PortWatch(io, std::move(endpoint), std::move(refused)));
  asio::co_spawn(io, Run(watch), RethrowException{});
  return watch;
}

PortWatch::PortWatch(asio::io_context& io, Endpoint endpoint, std::function<void(PortRefusal)> refused)
    : endpoint_(std::move(endpoint)),
      refused_(std::move(refused)),
      lookup_(io.get_executor()),
      socket_(io),
      timer_(io) {}

void PortWatch::Close() {
  is_closed_ = true;
  lookup_.Cancel();
  timer_.cancel();
  boost::system::error_code ignored;
  socket_.close(ignored);
}

asio::awaitable<void> PortWatch::Run(std::shared_ptr<PortWatch> self) {
  PortRefusal next{.is_first = true};
  for (std::chrono::milliseconds pause = kPortPauseMin; !self->is_closed_;) {
    const Port port = co_await self->Connect();
    if (self->is_closed_) break;

    pause = std::min(2 * pause, kPortPauseMax);
    if (port == Port::kOpen) {
      next = {.was_open = true, .is_first = true};
      const auto opened_at = std::chrono::steady_clock::now();
      self->CancelSocketAfter(kPortConnectionLife);
      (void)co_await self->socket_.async_wait(asio::ip::tcp::socket::wait_read, kAwait);
      if (std::chrono::steady_clock::now() - opened_at > kPortPauseMax) pause = kPortPauseMin;
    } else if (port == Port::kRefuses) {
      self->refused_(next);
      next.is_first = false;
      pause = kPortPauseMax;
    }
    if (self->is_closed_) break;

    self->timer_.expires_after(pause);
    (void)co_await self->timer_.async_wait(kAwait);
  }
}

asio::awaitable<PortWatch::Port> PortWatch::Connect() {
  const absl::StatusOr<HostAddresses> addresses = co_await lookup_.Find(endpoint_.host);
  if (!addresses.ok() || addresses->empty()) co_return Port::kSilent;

  bool all_refuse = true;
  for (const asio::ip::address& address : *addresses) {
    if (is_closed_) co_return Port::kSilent;
    boost::system::error_code ignored;
    socket_.close(ignored);
    CancelSocketAfter(kPortConnectMax);
    const asio::ip::tcp::endpoint peer(address, endpoint_.port);
    const auto [error] = co_await socket_.async_connect(peer, kAwait);
    // On its own machine, TCP may connect a socket to itself, which would keep the port from the broker.
    const bool is_itself = !error && socket_.local_endpoint(ignored) == peer;
    if (!error && !is_itself) co_return Port::kOpen;

    socket_.close(ignored);
    all_refuse = all_refuse && (is_itself || error == asio::error::connection_refused);
  }
  co_return all_refuse ? Port::kRefuses : Port::kSilent;
}

void PortWatch::CancelSocketAfter(std::chrono::milliseconds time) {
  timer_.expires_after(time);
  timer_.async_wait([self = shared_from_this()](boost::system::error_code error) {
    if (!error) self->socket_.cancel(error);
  });
}

}  // namespace slipstream
