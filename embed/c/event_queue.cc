#include "embed/c/event_queue.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <new>
#include <system_error>
#include <utility>

namespace slipstream::c {
namespace {

int CheckSystemCall(int result, const char* call) {
  if (result < 0) throw std::system_error(errno, std::generic_category(), call);
  return result;
}

}  // namespace

void Event::SetMessage(const std::string& message) {
  message_ = message;
  shown()->message = message_.c_str();
}

void Event::SetResult(const Replicas::Status& status) {
  if (status.ok()) return;
  shown()->code = CodeOf(status.code);
  shown()->kafka_error = status.kafka_error;
  try {
    SetMessage(status.message);
  } catch (const std::bad_alloc&) {
    shown()->message = "there is no memory for the message";
  }
}

void Event::SetResult(const slipstream_error& error) {
  shown()->code = error.code;
  shown()->kafka_error = error.kafka_error;
  try {
    SetMessage(error.message);
  } catch (const std::bad_alloc&) {
    shown()->message = "there is no memory for the message";
  }
}

EventQueue::EventQueue() : signal_(CheckSystemCall(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), "eventfd")) {}

EventQueue::~EventQueue() {
  while (first_ != nullptr) delete std::exchange(first_, first_->next_);
  if (both_ >= 0) ::close(both_);
  ::close(signal_);
}

void EventQueue::RunCallbacksOf(Replicas& replicas) {
  both_ = CheckSystemCall(::epoll_create1(EPOLL_CLOEXEC), "epoll_create1");
  for (const int watched : {signal_, replicas.event_descriptor()}) {
    epoll_event readable{.events = EPOLLIN};
    CheckSystemCall(::epoll_ctl(both_, EPOLL_CTL_ADD, watched, &readable), "epoll_ctl");
  }
  const std::lock_guard guard(mutex_);
  replicas_ = &replicas;
}

void EventQueue::Push(std::unique_ptr<Event> event) {
  const std::lock_guard guard(mutex_);
  if (state_ == State::kFailed && event->shown()->kind == SLIPSTREAM_EVENT_DELIVERY) return;
  Event* const added = event.release();
  (first_ == nullptr ? first_ : last_->next_) = added;
  last_ = added;
  if (replicas_ == nullptr) UpdateSignal();  // otherwise Take or Close follows
}

void EventQueue::PushAndWake(std::unique_ptr<Event> event) {
  Push(std::move(event));
  const std::lock_guard guard(mutex_);
  UpdateSignal();
}

void EventQueue::End(State state) {
  const std::lock_guard guard(mutex_);
  state_ = std::max(state_, state);
  UpdateSignal();
}

void EventQueue::UpdateSignal() {
  const bool is_wanted = first_ != nullptr || state_ != State::kOpen;
  if (std::exchange(is_signaled_, is_wanted) == is_wanted) return;
  eventfd_t value = 0;
  is_wanted ? ::eventfd_write(signal_, 1) : ::eventfd_read(signal_, &value);
}

size_t EventQueue::Take(slipstream_event** events, size_t capacity) {
  const std::lock_guard guard(mutex_);
  size_t count = 0;
  while (first_ != nullptr && count < capacity) events[count++] = std::exchange(first_, first_->next_)->shown();
  UpdateSignal();
  if (count == 0 && state_ == State::kClosed) RefuseClosed();
  if (count == 0 && state_ == State::kFailed)
    throw Failure{SLIPSTREAM_FAILED, -1, "there was no memory for an event; close the handle, and open another"};
  return count;
}

void EventQueue::Poll(slipstream_event** events, size_t capacity, int32_t timeout_ms, size_t& count) {
  using std::chrono::steady_clock;
  Need(events, "events");
  if (capacity == 0) RefuseArgument("capacity is 0");
  const steady_clock::time_point end = steady_clock::now() + std::chrono::milliseconds(timeout_ms);
  for (;;) {
    if (replicas_ != nullptr) replicas_->RunCallbacks();
    count = Take(events, capacity);
    if (count > 0) return;
    const int64_t left_ms = std::chrono::ceil<std::chrono::milliseconds>(end - steady_clock::now()).count();
    if (timeout_ms >= 0 && left_ms <= 0) return;
    std::array<pollfd, 2> sources = {
        {{signal_, POLLIN, 0}, {replicas_ == nullptr ? -1 : replicas_->event_descriptor(), POLLIN, 0}}};
    const int ready = ::poll(sources.data(), sources.size(), timeout_ms < 0 ? -1 : static_cast<int>(left_ms));
    if (ready < 0 && errno != EINTR) CheckSystemCall(ready, "poll");
  }
}

}  // namespace slipstream::c

void slipstream_events_free(slipstream_event* const* events, size_t count) {
  for (size_t i = 0; events != nullptr && i < count; ++i) slipstream_free(events[i]);
}
