#include "broker/partition/delayed_operation.h"

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>

#include <utility>

namespace slipstream {

bool DelayedOperation::Complete(Completion completion) {
  if (completion_) return false;
  completion_ = completion;
  unlink();
  if (resume_) asio::post(*std::move(resume_));
  return true;
}

void DelayedOperation::OnDeadline() {
  if (waits_in_->ended_) {
    const std::optional<Resume> dropped = std::move(resume_);  // destroys this operation too
  } else {
    Complete(waits_in_->stopped_ ? Completion::kStopped : Completion::kDeadline);
  }
}

DelayedOperations::~DelayedOperations() {
  ended_ = true;
  wheel_.Advance(Clock::TimePoint::max());
}

asio::awaitable<Completion> DelayedOperations::Wait(DelayedOperation& operation, Clock::TimePoint deadline,
                                                    WaitingClient& client) {
  operation.OnChange({});  // the partition may have changed before the operation watched it
  if (operation.completion_) co_return *operation.completion_;
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  operation.waits_in_ = this;
  if (!Add(operation, clock_.Now(), deadline, executor)) {
    operation.Complete(stopped_ ? Completion::kStopped : Completion::kDeadline);
    co_return *operation.completion_;
  }

  client.Watch([&operation] { operation.Complete(Completion::kClientLeft); });
  const auto hold = [&operation](DelayedOperation::Resume resume) { operation.resume_.emplace(std::move(resume)); };
  co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(hold, asio::use_awaitable);
  client.Unwatch();
  co_return *operation.completion_;
}

bool DelayedOperations::Add(TimingWheel::Timer& timer, Clock::TimePoint now, Clock::TimePoint deadline,
                            const asio::any_io_executor& executor) {
  if (stopped_ || deadline <= now) return false;
  if (alarm_ == nullptr) alarm_ = clock_.MakeAlarm(executor);
  wheel_.Add(timer, deadline);
  if (deadline < rings_at_) SetAlarm();
  return true;
}

void DelayedOperations::Stop() {
  stopped_ = true;
  wheel_.Advance(Clock::TimePoint::max());
}

// Most operations complete long before their deadline. The alarm then stays as it is, rings once and finds nothing due,
// which costs less than setting it again for each of them.
void DelayedOperations::SetAlarm() {
  const std::optional<Clock::TimePoint> next = wheel_.NextAdvance();
  if (!next || *next >= rings_at_) return;
  rings_at_ = *next;
  alarm_->Set(rings_at_, [this] {
    rings_at_ = Clock::TimePoint::max();
    wheel_.Advance(clock_.Now());
    SetAlarm();
  });
}

}  // namespace slipstream
