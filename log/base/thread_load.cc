#include "log/base/thread_load.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "log/base/machine_limits.h"

namespace slipstream {
namespace {

constexpr size_t kNeededThreadsMax = 16;    // each has its own connections to all brokers
constexpr double kShareWithRoomMax = 0.55;  // a thread with more takes no partitions

std::chrono::nanoseconds CpuTimeOfThisThread() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

size_t ThreadsAtStart(int32_t setting) { return setting == kThreadsAsNeeded ? 1 : static_cast<size_t>(setting); }

size_t ThreadsAtMost(int32_t setting) {
  return setting == kThreadsAsNeeded ? std::min(UsableCores(), kNeededThreadsMax) : static_cast<size_t>(setting);
}

ThreadLoad::ThreadLoad() : since_(std::chrono::steady_clock::now()), used_(CpuTimeOfThisThread()) {}

double ThreadLoad::TakeShare() {
  const auto now = std::chrono::steady_clock::now();
  const std::chrono::nanoseconds used = CpuTimeOfThisThread();
  const std::chrono::duration<double> passed = now - std::exchange(since_, now);
  const std::chrono::duration<double> worked = used - std::exchange(used_, used);
  return passed.count() > 0 ? std::min(1.0, worked / passed) : 0;
}

std::optional<ThreadRelief> PlanRelief(std::span<const ThreadWork> threads, size_t threads_max) {
  const auto need = [](const ThreadWork& thread) {
    return std::pair<size_t, double>(ThreadLoad::IsOverloaded(thread.share) ? thread.partitions : 0, thread.share);
  };
  const auto most = std::ranges::max_element(threads, {}, need);
  if (need(*most).first < 2) return std::nullopt;
  const auto from = static_cast<size_t>(most - threads.begin());
  const auto least = std::ranges::min_element(threads, {}, &ThreadWork::share);
  if (least->share <= kShareWithRoomMax)
    return ThreadRelief{from, static_cast<size_t>(least - threads.begin()), least->share};
  if (threads.size() < threads_max) return ThreadRelief{from, threads.size(), 0};
  return std::nullopt;
}

}  // namespace slipstream
