#include "tools/cli/run_events.h"

#include <chrono>
#include <csignal>
#include <utility>

#include "tools/cli/stop_signals.h"
#include "tools/cli/time_limit.h"

namespace slipstream {
namespace {

// Returns a handler for a signal or a timer, which does nothing if the wait is cancelled.
auto UnlessCancelled(std::function<void()> act) {
  return [act = std::move(act)](const boost::system::error_code& error, auto... /*signal*/) {
    if (!error) act();
  };
}

}  // namespace

RunEvents::RunEvents(asio::io_context& io, bool has_file)
    : stop_signals_(io, SIGINT, SIGTERM), reload_signal_(io), tick_(io), time_limit_(io) {
  if (has_file)
    reload_signal_.add(SIGHUP);
  else
    AddHangup(stop_signals_);
}

void RunEvents::OnStop(std::function<void()> stop) { stop_signals_.async_wait(UnlessCancelled(std::move(stop))); }

void RunEvents::OnEachReload(std::function<void()> reload) {
  reload_signal_.async_wait(UnlessCancelled([this, reload = std::move(reload)] {
    reload();
    OnEachReload(reload);
  }));
}

void RunEvents::EverySecond(std::function<void()> tick) {
  tick_.expires_after(std::chrono::seconds(1));
  tick_.async_wait(UnlessCancelled([this, tick = std::move(tick)] {
    tick();
    EverySecond(tick);
  }));
}

void RunEvents::OnTimeout(const std::string& timeout, std::function<void()> end) {
  if (timeout.empty()) return;
  time_limit_.expires_after(TimeLimit(timeout));
  time_limit_.async_wait(UnlessCancelled(std::move(end)));
}

}  // namespace slipstream
