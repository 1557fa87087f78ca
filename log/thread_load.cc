#include "log/thread_load.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "log/machine_limits.h"

namespace slipstream {
namespace {

constexpr size_t kNeededThreadsMax = 16;  // each has its own connections to all brokers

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

}  // namespace slipstream
