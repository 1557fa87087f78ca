// Finds out how large a request a cluster takes. Pure: times are arguments.
//
// No response says that a request is too large: Kafka (socket.request.max.bytes) and Event Hubs close the connection.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace slipstream {

class RequestSize {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit RequestSize(uint64_t configured_bytes) : configured_bytes_(configured_bytes) {}

  uint64_t bytes(TimePoint now) const { return now < lowered_until_ ? lowered_bytes_ : configured_bytes_; }

  void OnResponse(uint64_t request_bytes) {
    taken_bytes_ = std::max(taken_bytes_, request_bytes);
    if (request_bytes >= suspected_bytes_) suspected_bytes_ = 0;
    if (request_bytes >= lost_bytes_) losses_ = 0;
  }
  // Call it once for a connection that the broker has closed, with the size of the largest request without a response.
  // Returns true if bytes() is lower now. One lost connection proves nothing, so it takes two.
  bool OnClosed(uint64_t request_bytes, TimePoint now) {
    if (request_bytes <= kAlwaysTakenBytes) return false;
    const bool is_soon = now - std::exchange(lost_at_, now) < kSuspectedFor;
    if (request_bytes <= taken_bytes_) {
      lost_bytes_ = request_bytes;
      losses_ = is_soon ? losses_ + 1 : 1;
      if (losses_ >= kLossesOfTakenSize) taken_bytes_ = 0;
      return false;
    }
    const bool is_again = is_soon && suspected_bytes_ > 0;
    suspected_bytes_ = request_bytes;
    // Hosted clusters take a little less than 1 MiB.
    const uint64_t lower = std::max(request_bytes > kUsualBytes ? kUsualBytes : request_bytes / 2, taken_bytes_);
    if (!is_again || lower >= bytes(now)) return false;
    lowered_bytes_ = lower;
    lowered_until_ = now + kLoweredFor;
    suspected_bytes_ = 0;
    return true;
  }

 private:
  static constexpr uint64_t kAlwaysTakenBytes = 32 << 10, kUsualBytes = 1'000'000;
  static constexpr std::chrono::hours kLoweredFor{1};  // the network may have been the cause
  static constexpr std::chrono::minutes kSuspectedFor{1};
  static constexpr int kLossesOfTakenSize = 8;  // in a row: the broker has restarted with a lower limit

  uint64_t configured_bytes_, lowered_bytes_ = 0;
  uint64_t taken_bytes_ = 0;      // the largest request with a response
  uint64_t suspected_bytes_ = 0;  // a response to one of this size ends the suspicion; 0: there is none
  uint64_t lost_bytes_ = 0;       // the last lost request of a size that was taken before
  int losses_ = 0;                // of such requests
  TimePoint lowered_until_, lost_at_;
};

}  // namespace slipstream
