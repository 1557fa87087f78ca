// Calls the embedder's functions on a thread of their own, one after the other. They may so take their time, and take
// locks that other threads of the embedder hold while they call us.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>

#include "log/base/block_signals.h"
#include "log/base/check.h"

namespace slipstream {

// Any thread may call its functions.
class CallbackThread {
 public:
  CallbackThread() : thread_([this] { Run(); }), id_(thread_.get_id()) {}
  // Makes the calls that still wait. REQUIRES: !IsCurrent().
  ~CallbackThread() {
    SLIP_CHECK(!IsCurrent());
    {
      const std::lock_guard guard(mutex_);
      ending_ = true;
      changed_.notify_all();
    }
    thread_.join();
  }

  void Post(std::function<void()> call) {
    const std::lock_guard guard(mutex_);
    calls_.push_back(std::move(call));
    if (!calling_) changed_.notify_all();  // else the thread looks by itself
  }
  // Waits until all calls that were posted have returned. REQUIRES: !IsCurrent().
  void Finish() {
    SLIP_CHECK(!IsCurrent());
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return calls_.empty() && !calling_; });
  }
  // Drops the calls that have not begun.
  void Drop() {
    std::deque<std::function<void()>> dropped;  // destroyed without the mutex
    const std::lock_guard guard(mutex_);
    dropped.swap(calls_);
  }
  bool IsCurrent() const { return std::this_thread::get_id() == id_; }

 private:
  void Run() {
    BlockSignals();
    std::unique_lock lock(mutex_);
    for (;;) {
      changed_.wait(lock, [this] { return ending_ || !calls_.empty(); });
      if (calls_.empty()) return;
      calling_ = true;
      {
        const std::function<void()> call = std::move(calls_.front());
        calls_.pop_front();
        lock.unlock();
        call();
      }
      lock.lock();
      calling_ = false;
      if (calls_.empty()) changed_.notify_all();
    }
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> calls_;
  bool calling_ = false, ending_ = false;
  std::thread thread_;
  const std::thread::id id_;
};

}  // namespace slipstream
