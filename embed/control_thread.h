// A thread with an io_context, which the threads of an embedder give work to.
#pragma once

#include <absl/status/status.h>

#include <exception>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>

#include "log/base/asio.h"
#include "log/base/block_signals.h"
#include "log/base/check.h"

namespace slipstream {

// Reports `value` to a waiting thread once its last owner has gone, so also if the work that would set it never runs.
template <typename T>
struct PromisedValue {
  ~PromisedValue() { thrown ? promise.set_exception(thrown) : promise.set_value(std::move(value)); }
  std::promise<std::optional<T>> promise;
  std::optional<T> value;
  std::exception_ptr thrown;
};

class ControlThread {
 public:
  ControlThread() : io_(std::make_unique<asio::io_context>(1)) {}
  ~ControlThread() { Join(); }

  struct Steps {
    std::function<absl::Status()> open;  // before what is posted
    // After it. `why`: OK after Stop; else the error of `open`, or an exception that something threw.
    std::function<void(const absl::Status& why)> close;
    std::function<void()> release = [] {};  // last, once the coroutines that have not ended are destroyed
  };
  // Starts the thread, which runs what is posted until Stop. Returns what `open` returned.
  absl::Status Start(Steps steps) {
    std::future<absl::Status> result = opened_.get_future();
    thread_ = std::thread([this, steps = std::move(steps)] { Run(steps); });
    return result.get();
  }
  // Any thread may call these.
  // Runs `work` on the thread soon. Once the thread has ended, `work` is destroyed without a call.
  void Post(std::function<void()> work) {
    const std::lock_guard guard(io_mutex_);
    if (io_ != nullptr) asio::post(*io_, std::move(work));
  }
  // Runs a coroutine on the thread and waits for its result. nullopt: the thread ended first. An exception of the
  // coroutine ends the thread, and is thrown here too. REQUIRES: the caller is another thread.
  template <typename T>
  std::optional<T> Await(std::function<asio::awaitable<T>()> work) {
    SLIP_CHECK(!IsCurrent());
    auto answer = std::make_shared<PromisedValue<T>>();
    std::future<std::optional<T>> result = answer->promise.get_future();
    Post([this, work = std::move(work), answer = std::move(answer)]() mutable {
      asio::co_spawn(*io_, std::move(work), [answer = std::move(answer)](const std::exception_ptr& thrown, T value) {
        answer->thrown = thrown;
        if (thrown) std::rethrow_exception(thrown);
        answer->value = std::move(value);
      });
    });
    return result.get();
  }
  void Join() {
    const std::lock_guard guard(join_mutex_);
    if (thread_.joinable()) thread_.join();
  }

  // On the thread itself.
  asio::io_context& io() { return *io_; }
  void Stop() { io_->stop(); }

 private:
  bool IsCurrent() {
    const std::lock_guard guard(io_mutex_);
    return io_ != nullptr && io_->get_executor().running_in_this_thread();
  }
  void Run(const Steps& steps) {
    BlockSignals();
    absl::Status result;
    bool is_open = false;
    try {
      result = steps.open();
      if (result.ok()) {
        is_open = true;
        opened_.set_value(result);
        const auto until_stopped = asio::make_work_guard(*io_);
        io_->run();
      }
    } catch (const std::exception& thrown) {
      result = absl::InternalError(thrown.what());
    }
    steps.close(result);
    std::unique_ptr<asio::io_context> io;
    {
      const std::lock_guard guard(io_mutex_);
      io = std::move(io_);
    }
    io.reset();  // and with it what was posted last: who waits for that hears of it
    steps.release();
    if (!is_open) opened_.set_value(result);
  }

  std::promise<absl::Status> opened_;
  std::mutex io_mutex_;
  std::unique_ptr<asio::io_context> io_;  // changed under the mutex; nullptr once the thread has ended
  std::mutex join_mutex_;
  std::thread thread_;
};

}  // namespace slipstream
