// What `follow`, `mirror` and `backup` react to while they run: signals, the clock, and --timeout.
#pragma once

#include <absl/status/status.h>

#include <CLI/App.hpp>
#include <boost/asio/signal_set.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "log/asio.h"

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

CLI::Validator TimeLimitCheck();
// Returns the value of the flag; zero: none. REQUIRES: the flag or the setting has checked it.
std::chrono::milliseconds TimeLimit(const std::string& timeout);

struct LaggingPartition {
  std::string name;
  std::optional<int64_t> lag;  // in offsets; nullopt: not known
  std::string state;           // said if the lag is not known
};
// Returns the error that ends the run: it names the partitions that lag most.
absl::Status NotCaughtUp(const std::string& timeout, std::vector<LaggingPartition> lagging);

}  // namespace slipstream
