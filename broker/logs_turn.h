// Lets brokers on several threads share one LogManager, which is made for one thread. Each has other partitions, and
// uses their logs freely. To find, create or delete a log it takes this turn.
#pragma once

#include <atomic>
#include <memory>

#include "log/base/asio.h"
#include "log/io/file_io.h"
#include "log/log_manager.h"

namespace slipstream {

class LogsTurn {
 public:
  // What the threads have in common.
  struct Shared {
    std::atomic<bool> taken{false};
    std::atomic<int> waiting{0};
  };
  using Held = std::shared_ptr<void>;  // its end releases the turn

  LogsTurn() = default;  // for a thread that has the LogManager to itself, and never waits
  // `queue` is that of this thread. It and `logs` outlive the last Take.
  LogsTurn(std::shared_ptr<Shared> shared, LogManager& logs, IoQueue& queue)
      : shared_(std::move(shared)), logs_(&logs), queue_(&queue) {}

  // Waits until nobody has the turn. REQUIRES: the caller has no other turn, such as ReplicaManager::role_changes.
  asio::awaitable<Held> Take() const;
  bool is_wanted() const { return shared_ != nullptr && shared_->waiting > 0; }  // somebody waits for it

 private:
  std::shared_ptr<Shared> shared_;
  LogManager* logs_ = nullptr;
  IoQueue* queue_ = nullptr;
};

}  // namespace slipstream
