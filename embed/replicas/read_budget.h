// Decides when a ReadAll has waited enough, and how many bytes each partition may return.
#pragma once

#include <algorithm>
#include <mutex>
#include <vector>

#include "log/base/check.h"
#include "slipstream/replicas.h"

namespace slipstream {

// Any thread may call its functions. Partitions are named by the place of their request in the call.
class ReadBudget {
 public:
  struct Share {
    size_t bytes = 0;
    bool may_exceed = false;  // by its first batch
    bool operator==(const Share&) const = default;
  };

  ReadBudget(const std::vector<Replicas::ReadRequest>& requests, const Replicas::ReadLimits& limits)
      : bytes_max_(std::max<size_t>(limits.bytes_max, 1)),
        bytes_min_(std::min(limits.bytes_min, bytes_max_)),
        unmeasured_(requests.size()) {
    partitions_.reserve(requests.size());
    for (const Replicas::ReadRequest& request : requests) partitions_.push_back({.bytes_max = request.bytes_max});
  }

  // Notes the bytes that a read of the partition would return now.
  void SetAvailable(size_t place, size_t bytes) {
    const std::lock_guard guard(mutex_);
    Partition& partition = partitions_[place];
    if (!partition.is_measured) --unmeasured_;
    available_ = available_ - partition.available + bytes;
    partition.available = bytes;
    partition.is_measured = true;
  }
  // Lets TryToDivide succeed with fewer bytes than bytes_min.
  void EndWait() {
    const std::lock_guard guard(mutex_);
    bytes_min_ = 0;
  }
  // Sets the shares if all partitions are measured and have enough. Returns true only for the call that sets them.
  bool TryToDivide() {
    const std::lock_guard guard(mutex_);
    if (is_divided_ || unmeasured_ > 0 || available_ < bytes_min_) return false;

    // Kafka's rule (KIP-74): the partitions are served in order, and only the first batch of all may exceed a limit.
    size_t room = bytes_max_;
    for (Partition& partition : partitions_) {
      const bool is_first = room == bytes_max_;
      if (partition.available == 0 || (!is_first && partition.available > partition.bytes_max)) continue;
      partition.share = {.bytes = std::min(partition.available, room), .may_exceed = is_first};
      room -= partition.share.bytes;
    }
    is_divided_ = true;
    return true;
  }

  bool is_divided() const {
    const std::lock_guard guard(mutex_);
    return is_divided_;
  }
  // REQUIRES: is_divided().
  Share ShareOf(size_t place) const {
    const std::lock_guard guard(mutex_);
    SLIP_CHECK(is_divided_);
    return partitions_[place].share;
  }

 private:
  struct Partition {
    size_t bytes_max = 0;
    size_t available = 0;  // above bytes_max only if its first batch is
    bool is_measured = false;
    Share share = {};
  };

  mutable std::mutex mutex_;
  const size_t bytes_max_;
  size_t bytes_min_, unmeasured_;
  size_t available_ = 0;
  std::vector<Partition> partitions_;
  bool is_divided_ = false;
};

}  // namespace slipstream
