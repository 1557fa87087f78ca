// Keeps the appends of one producer to one partition in the order of their calls. Without it a small batch would
// overtake one that waits for its TransactionCheck, or is decompressed on another thread. Used on a shard's thread.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <optional>
#include <utility>

#include "log/base/async_event.h"

namespace slipstream {

class AppendOrder {
 public:
  // The partition's replica, and the producer id. Batches without a producer share -1.
  using Key = std::pair<const void*, int64_t>;

  // The place of one append in its queue, until Leave or the destructor.
  class Place {
   public:
    // `order` outlives this.
    Place(AppendOrder& order, Key key) : order_(&order), key_(std::move(key)) {
      previous_ = std::exchange(order.last_[key_], this);
      if (previous_ != nullptr) previous_->next_ = this;
    }
    ~Place() { Leave(); }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    bool is_first() const { return previous_ == nullptr; }
    asio::awaitable<void> WaitUntilFirst() {
      const asio::any_io_executor executor = co_await asio::this_coro::executor;
      moved_up_.emplace(executor);
      while (!is_first()) co_await moved_up_->Wait();
    }
    void Leave() {
      AppendOrder* const order = std::exchange(order_, nullptr);
      if (order == nullptr) return;
      if (previous_ != nullptr) previous_->next_ = next_;
      if (next_ != nullptr) {
        next_->previous_ = previous_;
        if (next_->moved_up_) next_->moved_up_->NotifyAll();
      } else if (previous_ != nullptr) {
        order->last_[key_] = previous_;
      } else {
        order->last_.erase(key_);
      }
    }

   private:
    AppendOrder* order_;  // nullptr: it has left
    const Key key_;
    Place *previous_ = nullptr, *next_ = nullptr;
    std::optional<AsyncEvent> moved_up_;
  };

 private:
  absl::flat_hash_map<Key, Place*> last_;
};

}  // namespace slipstream
