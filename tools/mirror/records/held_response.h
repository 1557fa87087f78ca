// Counts the fetch responses that are in memory because something still needs one of their records.
#pragma once

#include <boost/asio/io_context.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "log/base/async_event.h"

namespace slipstream {

class HeldResponse;

struct HeldBytes {
  explicit HeldBytes(asio::io_context& io) : released(io.get_executor()) {}
  int64_t count = 0;
  int64_t released_bytes = 0;  // so far
  AsyncEvent released;
  std::weak_ptr<HeldResponse> last;
};

// One response. It counts as a whole until nobody needs any of its records.
class HeldResponse {
 public:
  HeldResponse(std::shared_ptr<void> memory, std::shared_ptr<HeldBytes> all)
      : memory_(std::move(memory)), all_(std::move(all)) {}
  ~HeldResponse() {
    memory_.reset();
    all_->count -= bytes_;
    all_->released_bytes += bytes_;
    all_->released.NotifyAll();
  }
  HeldResponse(const HeldResponse&) = delete;
  HeldResponse& operator=(const HeldResponse&) = delete;

  // Returns the response whose memory this is: the last one, or a new one. Adds the size of one partition's records.
  static std::shared_ptr<HeldResponse> Hold(const std::shared_ptr<HeldBytes>& all, const std::shared_ptr<void>& memory,
                                            size_t record_bytes) {
    std::shared_ptr<HeldResponse> held = all->last.lock();
    if (held == nullptr || held->memory_ != memory) all->last = held = std::make_shared<HeldResponse>(memory, all);
    held->Add(record_bytes);
    return held;
  }
  // As Hold, but counts all records of the response, also those that nobody takes.
  static std::shared_ptr<HeldResponse> HoldWhole(const std::shared_ptr<HeldBytes>& all,
                                                 const std::shared_ptr<void>& memory, size_t response_bytes) {
    std::shared_ptr<HeldResponse> held = Hold(all, memory, 0);
    if (held->bytes_ == 0) held->Add(response_bytes);
    return held;
  }
  // Counts records that were copied out of their response, or written again.
  static std::shared_ptr<HeldResponse> HoldAlone(const std::shared_ptr<HeldBytes>& all, std::shared_ptr<void> memory,
                                                 size_t record_bytes) {
    auto held = std::make_shared<HeldResponse>(std::move(memory), all);
    held->Add(record_bytes);
    return held;
  }

  const std::shared_ptr<void>& memory() const { return memory_; }

 private:
  void Add(size_t bytes) {
    bytes_ += static_cast<int64_t>(bytes);
    all_->count += static_cast<int64_t>(bytes);
  }

  std::shared_ptr<void> memory_;
  std::shared_ptr<HeldBytes> all_;
  int64_t bytes_ = 0;
};

}  // namespace slipstream
