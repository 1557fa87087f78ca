#include "session/server/network_threads.h"

#include <absl/strings/str_cat.h>
#include <pthread.h>

#include <ctime>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

// In cores. They are far apart, so that a steady load does not move connections back and forth.
constexpr double kLoadToSpread = 0.5, kLoadToGather = 0.2;
constexpr std::chrono::microseconds kSmallRequestMax{100};  // about four times the cost of passing it on
// Small requests need only one threshold: on network threads they cost more, so they stay above it.
constexpr double kLoadToSpreadSmall = 0.8;
constexpr size_t kCoresToSpreadSmall = 3;  // a second core would only pay for the wake-ups
constexpr std::chrono::milliseconds kPeriodToSpread{100}, kPeriodToGather{1'000};

std::chrono::nanoseconds CpuTimeOfThread(pthread_t thread) {
  clockid_t clock{};
  timespec time{};
  if (::pthread_getcpuclockid(thread, &clock) != 0 || ::clock_gettime(clock, &time) != 0) return {};
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

bool NeedsNetworkThreads(bool are_used, const ServingLoad& load, size_t cores) {
  const bool are_small = load.cpu_time < kSmallRequestMax * load.requests;
  if (are_small) return cores >= kCoresToSpreadSmall && load.cpu_time > load.period * kLoadToSpreadSmall;
  return load.cpu_time > load.period * (are_used ? kLoadToGather : kLoadToSpread);
}

NetworkThreads::NetworkThreads(size_t count, Use use, std::function<void(const absl::Status&)> on_error)
    : count_(count), use_(use), on_error_(std::move(on_error)), are_used_(use == Use::kAlways) {}

void NetworkThreads::MeasureLoad(std::chrono::steady_clock::time_point now) {
  ++requests_;
  const std::chrono::nanoseconds period = now - measured_at_;
  const bool is_due = period >= (are_used() ? kPeriodToGather : kPeriodToSpread);
  if (use_ == Use::kAlways || count_ == 0 || !is_due) return;

  const std::chrono::nanoseconds before = std::exchange(cpu_time_, CpuTime());
  measured_at_ = now;
  const ServingLoad load{.period = period, .cpu_time = cpu_time_ - before, .requests = std::exchange(requests_, 0)};
  are_used_ = NeedsNetworkThreads(are_used(), load, count_);
}

std::chrono::nanoseconds NetworkThreads::CpuTime() {
  std::chrono::nanoseconds sum = CpuTimeOfThread(::pthread_self());
  for (const std::unique_ptr<IoThread>& thread : threads_) sum += CpuTimeOfThread(thread->native_handle());
  return sum;
}

asio::io_context* NetworkThreads::Next() {
  if (are_used() && threads_.size() < count_) {
    absl::StatusOr<std::unique_ptr<IoThread>> started = IoThread::Start(absl::StrCat("network-", threads_.size()));
    if (started.ok()) return &threads_.emplace_back(*std::move(started))->io();

    on_error_(
        Annotate(started.status(), absl::StrCat("serving with ", threads_.size(), " of ", count_, " network threads")));
    count_ = threads_.size();
    are_used_ = count_ > 0;
  }
  return are_used() ? &threads_[next_++ % count_]->io() : nullptr;
}

void NetworkThreads::Abandon() {
  for (std::unique_ptr<IoThread>& thread : threads_) thread.release()->Join();
  threads_.clear();
  count_ = 0;
  are_used_ = false;
}

}  // namespace slipstream
