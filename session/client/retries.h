// Repeats requests to a cluster while their errors may pass, with growing pauses and fresh metadata. Mirrors, links,
// restores and audits choose only how long they wait.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "log/base/task_group.h"
#include "session/client/cluster_client.h"

namespace slipstream {

// The tries end when both are used up.
struct RetryLimit {
  std::chrono::nanoseconds time{0};
  int tries = 1;  // so that one request that times out is not the last
};
inline constexpr RetryLimit kOneTry{}, kRetryWithoutEnd{std::chrono::nanoseconds::max()};

// The tries of one task, whose time begins with the constructor. Used by one coroutine.
class Retries {
 public:
  using Step = std::function<asio::awaitable<absl::Status>()>;

  // Cancelling `owner` ends the tries.
  Retries(TaskGroup& owner, RetryLimit limit, Clock& clock = SystemClock())
      : limit_(limit), clock_(clock), pause_(owner, clock) {}
  Retries(TaskGroup& owner, RetryLimit limit, Step refresh) : Retries(owner, limit) { KeepFresh(std::move(refresh)); }
  Retries(asio::io_context& io, RetryLimit limit) : limit_(limit), clock_(SystemClock()), pause_(io.get_executor()) {}

  // Refreshes this metadata after each pause, and turns to another broker after kTriesWithOneBroker tries. `cluster`
  // outlives this. `name` is "source" or "target".
  void KeepFresh(ClusterClient& cluster, std::string name);
  // Runs `refresh` after each pause, for metadata that has no ClusterClient.
  void KeepFresh(Step refresh) { refreshes_.push_back(std::move(refresh)); }
  // Makes Persist call `report` once, with the first error after 5 seconds.
  void ReportDelay(ClusterClient::TroubleSink report) { report_ = std::move(report); }

  // Runs `step` until its result is not retriable, or the tries end. Returns the last result. A refresh that fails
  // takes the place of a try.
  asio::awaitable<absl::Status> Persist(const Step& step);
  // Pauses and refreshes, for a caller whose result is no status. Returns false if the tries have ended. After a
  // refresh that fails, the next try uses the old metadata.
  asio::awaitable<bool> AwaitNextTry();

 private:
  bool IsDelayed() const;
  asio::awaitable<bool> Pause();
  asio::awaitable<absl::Status> Refresh();

  const RetryLimit limit_;
  Clock& clock_;
  const Clock::TimePoint began_ = clock_.Now();
  InterruptibleSleep pause_;
  std::vector<Step> refreshes_;
  ClusterClient::TroubleSink report_;
  int failures_ = 0;
};

}  // namespace slipstream
