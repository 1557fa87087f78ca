#include "session/client/retries.h"

#include "log/base/debug_log.h"
#include "log/base/status.h"
#include "session/admin/broker_connections.h"
#include "session/client/backoff.h"

namespace slipstream {
namespace {

// A new topic or an election takes a few seconds at most, and a user waits for it. Anything longer is an outage.
constexpr std::chrono::seconds kUsualRetryTime{5};
constexpr std::chrono::milliseconds kFirstRetryPause{20}, kUsualRetryPause{200}, kRetryPauseInOutage{1'000};

asio::awaitable<absl::Status> RefreshNamedCluster(ClusterClient& cluster, std::string name) {
  co_return Annotate(co_await cluster.Refresh(), name);
}

}  // namespace

void Retries::KeepFresh(ClusterClient& cluster, std::string name) {
  KeepFresh([this, &cluster, name = std::move(name)] {
    if (failures_ % kTriesWithOneBroker == 0) cluster.TurnToAnother();
    return RefreshNamedCluster(cluster, name);
  });
}

asio::awaitable<absl::Status> Retries::Persist(const Step& step) {
  absl::Status result = co_await step();
  while (IsRetriable(result)) {
    if (report_ && IsDelayed()) std::exchange(report_, nullptr)(result);

    const bool goes_on = co_await Pause();
    if (!goes_on) break;

    SLIP_DEBUG("retry", "try ", failures_ + 1, " after: ", result.message());
    result = co_await Refresh();
    if (result.ok()) result = co_await step();
  }
  co_return result;
}

asio::awaitable<bool> Retries::AwaitNextTry() {
  const bool goes_on = co_await Pause();
  if (goes_on) (co_await Refresh()).IgnoreError();
  co_return goes_on;
}

bool Retries::IsDelayed() const { return clock_.Now() - began_ >= kUsualRetryTime; }

asio::awaitable<bool> Retries::Pause() {
  ++failures_;
  if (failures_ >= limit_.tries && clock_.Now() - began_ >= limit_.time) co_return false;

  const std::chrono::milliseconds longest = IsDelayed() ? kRetryPauseInOutage : kUsualRetryPause;
  co_return co_await pause_.For(BackoffAfter(failures_, kFirstRetryPause, longest, kNoJitter));
}

asio::awaitable<absl::Status> Retries::Refresh() {
  absl::Status result;
  for (const Step& refresh : refreshes_) {
    const absl::Status refreshed = co_await refresh();
    result.Update(refreshed);
  }
  co_return result;
}

}  // namespace slipstream
