// A thread for coroutines, which lets them all end before it does.
#pragma once

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>

#include <mutex>
#include <thread>
#include <utility>

#include "log/base/asio.h"
#include "log/base/block_signals.h"

namespace slipstream::node {

// Any thread may call its functions.
class LoopThread {
 public:
  LoopThread()
      : thread_([this] {
          BlockSignals();
          io_.run();
        }) {}
  ~LoopThread() { Finish(); }

  asio::io_context& io() { return io_; }
  bool IsCurrent() { return io_.get_executor().running_in_this_thread(); }

  // Returns false, and leaves `work` alone, once Finish was called.
  template <class Work>
  bool TryPost(Work& work) {
    const std::lock_guard guard(mutex_);
    if (keep_running_.owns_work()) asio::post(io_, std::move(work));
    return keep_running_.owns_work();
  }
  void Post(auto work) { TryPost(work); }

  // Waits until all work has ended. REQUIRES: one other thread at a time calls it.
  void Finish() {
    {
      const std::lock_guard guard(mutex_);
      keep_running_.reset();
    }
    if (thread_.joinable()) thread_.join();
  }

 private:
  asio::io_context io_{1};
  std::mutex mutex_;
  asio::executor_work_guard<asio::io_context::executor_type> keep_running_{io_.get_executor()};
  std::thread thread_;
};

}  // namespace slipstream::node
