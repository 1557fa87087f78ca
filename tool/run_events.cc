#include "tool/run_events.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "settings/units.h"
#include "tool/stop_signals.h"

namespace slipstream {
namespace {

constexpr size_t kNamedMax = 3;

absl::StatusOr<std::chrono::milliseconds> ParseTimeout(const std::string& text) {
  return ParseDuration(text, std::chrono::seconds(1));
}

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

CLI::Validator TimeLimitCheck() {
  const auto check = [](const std::string& text) {
    const absl::StatusOr<std::chrono::milliseconds> parsed = ParseTimeout(text);
    return std::string(parsed.ok() && *parsed > std::chrono::milliseconds(0) ? "" : "must be a time such as 30m");
  };
  return {check, ""};
}

std::chrono::milliseconds TimeLimit(const std::string& timeout) {
  return timeout.empty() ? std::chrono::milliseconds(0) : *ParseTimeout(timeout);
}

absl::Status NotCaughtUp(const std::string& timeout, std::vector<LaggingPartition> lagging) {
  std::ranges::stable_sort(lagging, [](const LaggingPartition& a, const LaggingPartition& b) {
    return b.lag && (!a.lag || *a.lag > *b.lag);  // those without a known lag first
  });
  std::string text = absl::StrCat("not caught up within ", timeout);
  if (lagging.empty()) absl::StrAppend(&text, ": no partition is copied yet");
  for (size_t i = 0; i < std::min(lagging.size(), kNamedMax); ++i) {
    const LaggingPartition& each = lagging[i];
    absl::StrAppend(&text, i == 0 ? ": " : ", ", each.name, " ",
                    each.lag ? absl::StrCat("lags by ", *each.lag, " offsets") : absl::StrCat("is ", each.state));
  }
  if (lagging.size() > kNamedMax) absl::StrAppend(&text, " and ", lagging.size() - kNamedMax, " more");
  return absl::DeadlineExceededError(text);
}

}  // namespace slipstream
