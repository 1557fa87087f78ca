#include "tools/backup/store/store_retries.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <random>
#include <thread>

#include "log/base/debug_log.h"
#include "log/base/kernel_random.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kStorePauseFirst{100}, kStorePauseMax{5000};
constexpr std::chrono::minutes kStoreTroubleEndsAfter{1};

}  // namespace

StoreClock SystemStoreClock() {
  return {[] { return std::chrono::steady_clock::now(); }, [] { return std::chrono::system_clock::now(); },
          [](std::chrono::milliseconds time) { std::this_thread::sleep_for(time); }};
}

absl::Status StoreRetries::Repeat(absl::FunctionRef<absl::Status()> attempt) {
  std::chrono::steady_clock::time_point first_failure;
  for (int failures = 1; !is_stopped(); ++failures) {
    absl::Status result = attempt();
    if (!absl::IsUnavailable(result)) {
      if (result.ok() || absl::IsNotFound(result) || absl::IsAlreadyExists(result)) NoteSuccess();
      return result;
    }
    NoteFailure(result);
    SLIP_DEBUG("retry", "try ", failures, " of a request to the store has failed: ", result.message());
    if (failures == 1) first_failure = clock_.steady_now();
    if (options_.patience && clock_.steady_now() - first_failure >= *options_.patience)
      return absl::UnavailableError(absl::StrCat(result.message(), " (tried for ", options_.patience->count(), " s)"));
    PauseAfter(failures);
  }
  return absl::CancelledError("stopped");
}

absl::Status StoreRetries::RepeatQuietly(int attempts_max, absl::FunctionRef<absl::Status()> attempt) {
  for (int failures = 1; !is_stopped(); ++failures) {
    absl::Status result = attempt();
    if (!absl::IsUnavailable(result) || failures == attempts_max) return result;
    PauseAfter(failures);
  }
  return absl::CancelledError("stopped");
}

void StoreRetries::PauseAfter(int failures) {
  const auto longest = std::min(kStorePauseFirst * (1 << std::min(failures - 1, 10)), kStorePauseMax).count();
  KernelRandom random;
  std::chrono::milliseconds left(std::uniform_int_distribution(longest / 2, longest)(random));
  for (; left.count() > 0 && !is_stopped(); left -= kStorePauseFirst) clock_.sleep(std::min(left, kStorePauseFirst));
}

void StoreRetries::NoteFailure(const absl::Status& cause) {
  const std::lock_guard lock(mutex_);
  if (!failed_at_ && options_.on_trouble) options_.on_trouble(cause);
  failed_at_ = clock_.steady_now();
}

void StoreRetries::NoteSuccess() {
  const std::lock_guard lock(mutex_);
  if (!failed_at_ || clock_.steady_now() - *failed_at_ < kStoreTroubleEndsAfter) return;
  failed_at_.reset();
  if (options_.on_trouble) options_.on_trouble(absl::OkStatus());
}

}  // namespace slipstream
