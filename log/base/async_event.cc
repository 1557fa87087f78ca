#include "log/base/async_event.h"

#include <algorithm>

#include "log/base/task_group.h"

namespace slipstream {

// Coroutines stay out of headers: link-time optimisation takes g++'s numbering of their frames in two files for two
// types.
asio::awaitable<void> AsyncEvent::Wait() { co_await timer_.async_wait(kAwait); }

InterruptibleSleep::InterruptibleSleep(TaskGroup& group, Clock& clock)
    : InterruptibleSleep(group.io().get_executor(), clock) {
  group_ = std::make_shared<TaskGroup>(group);
  group_->OnCancel([this] { Interrupt(); });
}

asio::awaitable<bool> InterruptibleSleep::For(std::chrono::nanoseconds duration) {
  if (group_ != nullptr && group_->cancelled()) {
    // The caller may be polling for the end of another task, which has to run for that.
    co_await LetOthersRun();
    co_return false;
  }
  rang_ = false;
  const Clock::TimePoint now = clock_.Now();
  // A limited time: now + duration must not overflow the clock.
  const auto longest = Clock::TimePoint::max() - now;
  alarm_->Set(now + std::min<Clock::TimePoint::duration>(duration, longest), [this] {
    rang_ = true;
    woken_.NotifyAll();
  });
  co_await woken_.Wait();
  alarm_->Cancel();
  co_return rang_ && (group_ == nullptr || !group_->cancelled());
}

}  // namespace slipstream
