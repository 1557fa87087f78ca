// An asio::thread_pool whose constructor throws if the system refuses a thread. Asio's own constructor then waits for
// ever for the threads that it has started.
#pragma once

#include <boost/asio/thread_pool.hpp>

#include <system_error>
#include <thread>
#include <vector>

namespace slipstream {

class WorkerPool {
 public:
  explicit WorkerPool(size_t threads) {
    try {
      while (threads_.size() < threads) threads_.emplace_back([this] { pool_.attach(); });
    } catch (...) {
      pool_.stop();
      throw;
    }
  }
  ~WorkerPool() { pool_.stop(); }  // drops work that has not begun

  boost::asio::thread_pool& get() { return pool_; }
  size_t size() const { return threads_.size(); }
  // Adds a thread, unless the system refuses it. REQUIRES: called on the owner's thread, before Join.
  void Grow() {
    try {
      threads_.emplace_back([this] { pool_.attach(); });
    } catch (const std::system_error&) {
      return;
    }
  }
  // Waits until all work is done. Call it once at most.
  void Join() {
    pool_.get_executor().on_work_finished();  // the pool counts itself as work
    threads_.clear();
  }

 private:
  boost::asio::thread_pool pool_{0};
  std::vector<std::jthread> threads_;
};

}  // namespace slipstream
