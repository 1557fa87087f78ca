// The time of day, for records and files, and monotonic time, for pauses and deadlines. One of the four interfaces that
// the simulator replaces to run the product's own code.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "log/base/asio.h"
#include "log/base/offset.h"

namespace slipstream {

// Calls a function once, at a time of its clock. Used on the thread of its executor, where it also calls the function.
class Alarm {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  virtual ~Alarm() = default;  // as Cancel
  // Replaces what was set before. If the time is in the past, the call comes as soon as the thread is free.
  virtual void Set(TimePoint at, std::function<void()> ring) = 0;
  // Drops a call that has not been made yet.
  virtual void Cancel() = 0;
};

class Clock {
 public:
  using TimePoint = Alarm::TimePoint;

  virtual ~Clock() = default;
  virtual Timestamp WallTime() = 0;
  // Returns an alarm of the machine's clock, unless this clock has its own time.
  virtual TimePoint Now();
  virtual std::unique_ptr<Alarm> MakeAlarm(const asio::any_io_executor& executor);
};

// Returns the machine's clock. Thread-safe; lives as long as the process.
Clock& SystemClock();

}  // namespace slipstream
