// Repeats the requests of a store as StoreOptions say, and reports its trouble.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>

#include "tools/backup/store/open_store.h"

namespace slipstream {

// Tests have one that does not wait.
struct StoreClock {
  std::function<std::chrono::steady_clock::time_point()> steady_now;
  std::function<std::chrono::system_clock::time_point()> system_now;
  std::function<void(std::chrono::milliseconds)> sleep;
};
StoreClock SystemStoreClock();

// Thread-safe.
class StoreRetries {
 public:
  StoreRetries(StoreOptions options, StoreClock clock) : options_(std::move(options)), clock_(std::move(clock)) {}

  // Calls `attempt` until it returns something other than kUnavailable. The patience counts from the first failure. The
  // pauses are random, and grow from 0.1 s to 5 s.
  absl::Status Repeat(absl::FunctionRef<absl::Status()> attempt);

  // The same for a request whose failure does no harm: it reports no trouble, and gives up after `attempts_max`.
  absl::Status RepeatQuietly(int attempts_max, absl::FunctionRef<absl::Status()> attempt);

 private:
  bool is_stopped() const { return options_.stop != nullptr && options_.stop->load(); }
  void PauseAfter(int failures);
  void NoteFailure(const absl::Status& cause);
  void NoteSuccess();

  const StoreOptions options_;
  const StoreClock clock_;
  std::mutex mutex_;
  std::optional<std::chrono::steady_clock::time_point> failed_at_;  // the last time; nullopt: there is no trouble
};

}  // namespace slipstream
