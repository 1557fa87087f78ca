// Counts the calls of a node: the memory of those that wait, and the times of those that have ended.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>

#include "embed/node/transport/messages.h"

namespace slipstream::node {

// Any thread may use these.
class WaitingBytes {
 public:
  static constexpr size_t kPerCall = 256;  // beside its keys and values

  // Fails at once above the limit, or after Close.
  Status Take(size_t bytes) {
    if (bytes > kRequestBytesMax) return Failure(Code::kInvalidArgument, "the call has more than 16 MiB");
    const bool has_room = bytes_.fetch_add(bytes) + bytes <= kMax;
    if (has_room && !is_closed_) return {};
    Release(bytes);
    return is_closed_ ? Failure(Code::kClosed, "the node is closed")
                      : Failure(Code::kUnavailable, "64 MiB of calls are waiting on this node; try again later");
  }
  void Release(size_t bytes) { bytes_ -= bytes; }
  void Close() { is_closed_ = true; }
  size_t bytes() const { return bytes_; }

 private:
  static constexpr size_t kMax = 64 << 20;
  std::atomic<size_t> bytes_{0};
  std::atomic<bool> is_closed_{false};
};

struct CallTimes {
  static constexpr std::array<int64_t, 14> kBoundsUs = {
      100, 250, 500, 1'000, 2'500, 5'000, 10'000, 25'000, 100'000, 250'000, 500'000, 1'000'000, 5'000'000, 30'000'000};

  void Add(std::chrono::nanoseconds time, const Status& status) {
    const int64_t us = std::chrono::ceil<std::chrono::microseconds>(time).count();
    ++counts[static_cast<size_t>(std::ranges::lower_bound(kBoundsUs, us) - kBoundsUs.begin())];
    sum_us += us;
    if (!status.ok()) ++(status.code == Code::kStale ? conflicts : failures);
  }

  std::array<std::atomic<uint64_t>, kBoundsUs.size() + 1> counts{};  // by bucket; the last has no bound
  std::atomic<int64_t> sum_us{0};
  std::atomic<uint64_t> failures{0}, conflicts{0};
};

struct CallFigures {
  WaitingBytes waiting;
  CallTimes append, read, get, scan, commit, administer;
};

}  // namespace slipstream::node
