// What `follow`, `mirror` and `backup` react to while they run: signals, the clock, and --timeout.
#pragma once

#include <boost/asio/signal_set.hpp>
#include <functional>
#include <string>

#include "log/base/asio.h"

namespace slipstream {

// Calls each function on the thread of `io`.
class RunEvents {
 public:
  // `has_file`: SIGHUP asks to read it again. Otherwise it stops the run, as SIGINT and SIGTERM do.
  RunEvents(asio::io_context& io, bool has_file);

  // Calls `stop` at the next signal. A signal that arrives while nobody waits is kept for the next call.
  void OnStop(std::function<void()> stop);
  void CancelOnStop() { stop_signals_.cancel(); }
  void OnEachReload(std::function<void()> reload);
  void EverySecond(std::function<void()> tick);
  void OnTimeout(const std::string& timeout, std::function<void()> end);  // as for TimeLimit

 private:
  asio::signal_set stop_signals_, reload_signal_;
  asio::steady_timer tick_, time_limit_;
};

}  // namespace slipstream
