// A thread that runs an io_context of its own.
#pragma once

#include <absl/status/statusor.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>

#include <memory>
#include <string>
#include <thread>

#include "log/base/asio.h"

namespace slipstream {

class IoThread {
 public:
  // kResourceExhausted: the system refuses a thread, or the descriptors for it. Tools show 15 letters of `name`.
  static absl::StatusOr<std::unique_ptr<IoThread>> Start(std::string name);
  ~IoThread() { Join(); }
  IoThread(const IoThread&) = delete;
  IoThread& operator=(const IoThread&) = delete;

  asio::io_context& io() { return io_; }  // other threads may only post to it
  std::thread::native_handle_type native_handle() { return thread_.native_handle(); }
  // Ends the thread after its present handler, and drops the others. So end all coroutines on it first.
  void Join();

 private:
  IoThread() = default;

  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> keep_running_{io_.get_executor()};
  std::thread thread_;
};

}  // namespace slipstream
