// Counts the memory that deliveries hold, so that fetching waits for a slow embedder.
#pragma once

#include <boost/asio/post.hpp>

#include <memory>
#include <mutex>
#include <utility>

#include "log/base/async_event.h"

namespace slipstream {

// Used on one thread. What Hold returns may end on any thread, and after this.
class DeliveryMemory {
 public:
  DeliveryMemory(asio::io_context& io, size_t bytes_max)
      : io_(io), bytes_max_(bytes_max), owner_(std::make_shared<Owner>()), released_(io.get_executor()) {
    owner_->memory = this;
  }
  // REQUIRES: `io` runs no more.
  ~DeliveryMemory() {
    const std::lock_guard guard(owner_->mutex);
    owner_->memory = nullptr;
  }
  DeliveryMemory(const DeliveryMemory&) = delete;
  DeliveryMemory& operator=(const DeliveryMemory&) = delete;

  // Keeps `memory`, and counts `bytes`, for as long as the result has an owner.
  std::shared_ptr<const void> Hold(std::shared_ptr<void> memory, size_t bytes) {
    held_bytes_ += bytes;
    return std::make_shared<Held>(owner_, std::move(memory), bytes);
  }
  asio::awaitable<void> WaitForRoom() {
    while (is_full() && !closed_) co_await released_.Wait();
  }
  bool is_full() const { return held_bytes_ >= bytes_max_; }
  void Close() {
    closed_ = true;
    released_.NotifyAll();
  }

 private:
  struct Owner {
    std::mutex mutex;
    DeliveryMemory* memory = nullptr;
  };
  // Returns the memory on the thread of `io`, because a BufferPool reuses it without a lock.
  struct Held {
    Held(std::shared_ptr<Owner> of, std::shared_ptr<void> kept, size_t size)
        : owner(std::move(of)), memory(std::move(kept)), bytes(size) {}
    ~Held() {
      const std::lock_guard guard(owner->mutex);
      if (owner->memory == nullptr) return;
      asio::post(owner->memory->io_, [to = owner->memory, returned = std::move(memory), size = bytes] {
        to->held_bytes_ -= size;
        to->released_.NotifyAll();
      });
    }
    std::shared_ptr<Owner> owner;
    std::shared_ptr<void> memory;
    size_t bytes;
  };

  asio::io_context& io_;
  const size_t bytes_max_;
  const std::shared_ptr<Owner> owner_;
  AsyncEvent released_;
  size_t held_bytes_ = 0;
  bool closed_ = false;
};

}  // namespace slipstream
