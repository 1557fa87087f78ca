// The threads that serve a broker's connections, and when they do.
//
// A request that passes between threads waits for two wake-ups. On a quiet broker these would be a large part of its
// delay, and for a small request they cost as much CPU time as all else. So unless the user has set a number, the
// threads are used only under a load that gains by them.
#pragma once

#include <absl/status/status.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <vector>

#include "log/base/asio.h"
#include "log/base/io_thread.h"

namespace slipstream {

struct ServingLoad {
  std::chrono::nanoseconds period, cpu_time;
  int64_t requests = 0;
};

// Returns whether network threads serve from now on.
bool NeedsNetworkThreads(bool are_used, const ServingLoad& load, size_t cores);

// Used on the server's thread. Each thread starts with its first connection.
class NetworkThreads {
 public:
  enum class Use { kAlways, kUnderLoad };  // with kUnderLoad there is a thread for each core

  // `on_error` is called once if the system refuses a thread. The other threads then do its work.
  NetworkThreads(size_t count, Use use, std::function<void(const absl::Status&)> on_error);

  // Call it for each request, and for each new connection.
  void MeasureLoad(std::chrono::steady_clock::time_point now);
  bool are_used() const { return are_used_.load(std::memory_order_relaxed); }  // any thread
  // Returns the thread for a connection; nullptr: the server's own.
  asio::io_context* Next();
  size_t count() const { return count_; }
  bool have_started() const { return !threads_.empty(); }

  // Stops the threads although they have connections, after an exception. Their memory is never freed, because
  // coroutines of the server's io_context still refer to it.
  void Abandon();

 private:
  std::chrono::nanoseconds CpuTime();  // of these threads and the server's

  size_t count_;
  const Use use_;
  const std::function<void(const absl::Status&)> on_error_;
  std::vector<std::unique_ptr<IoThread>> threads_;
  size_t next_ = 0;
  std::atomic<bool> are_used_;
  std::chrono::steady_clock::time_point measured_at_;
  std::chrono::nanoseconds cpu_time_{0};  // at that time
  int64_t requests_ = 0;                  // since then
};

}  // namespace slipstream
