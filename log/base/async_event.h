// A condition variable for coroutines of one thread: waiters sleep until the next NotifyAll. Check the condition, then
// Wait, in a loop: nothing else runs between the check and the wait, so no notification is lost.
#pragma once

#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <memory>

#include "log/base/asio.h"
#include "log/base/clock.h"

namespace slipstream {

class AsyncEvent {
 public:
  explicit AsyncEvent(const asio::any_io_executor& executor)
      : timer_(executor, std::chrono::steady_clock::time_point::max()) {}

  asio::awaitable<void> Wait();
  void NotifyAll() { timer_.cancel(); }

 private:
  asio::steady_timer timer_;  // its expiry is never changed: that would wake the waiters
};

class TaskGroup;

// A sleep that can be interrupted; for one caller at a time. Returns true if it was not interrupted.
class InterruptibleSleep {
 public:
  explicit InterruptibleSleep(const asio::any_io_executor& executor, Clock& clock = SystemClock())
      : clock_(clock), alarm_(clock.MakeAlarm(executor)), woken_(executor) {}
  // Makes a sleep that belongs to `group`: Cancel interrupts it, and every later sleep returns false without waiting.
  // The sleep and the group may be destroyed in any order. Such a sleep must not be moved.
  explicit InterruptibleSleep(TaskGroup& group, Clock& clock = SystemClock());

  asio::awaitable<bool> For(std::chrono::nanoseconds duration);
  void Interrupt() { woken_.NotifyAll(); }

 private:
  Clock& clock_;
  std::unique_ptr<Alarm> alarm_;
  AsyncEvent woken_;
  std::shared_ptr<TaskGroup> group_;  // a child of the given one, or nullptr
  bool rang_ = false;
};

}  // namespace slipstream
