// Reads from logs that other threads own, and waits for the result. Used by one thread.
#pragma once

#include <functional>
#include <memory>

#include "fetcher/threads/log_owner.h"
#include "log/base/async_event.h"

namespace slipstream {

class LogView {
 public:
  // `io` belongs to the calling thread; `owner` outlives this.
  LogView(asio::io_context& io, LogOwner& owner);
  ~LogView();
  LogView(const LogView&) = delete;
  LogView& operator=(const LogView&) = delete;

  // Runs `look` on the thread that owns the partition's log, and returns after it. Returns false if no thread has the
  // log at the moment, or if Close was called first. `look` may then still run, so it must own what it writes to.
  asio::awaitable<bool> See(TopicPartition partition, std::function<void(PartitionLog&)> look);
  // Ends waiting calls. Later ones return at once.
  void Close();
  bool closed() const { return closed_; }

 private:
  struct Mailbox;

  LogOwner& owner_;
  const std::shared_ptr<Mailbox> mailbox_;
  AsyncEvent looked_;
  bool closed_ = false;
};

}  // namespace slipstream
