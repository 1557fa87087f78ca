// Measures how many bytes per second each partition of this mirror needs.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <chrono>
#include <cstdint>

#include "tools/mirror/mirrored_partition.h"
#include "tools/mirror/sharing/share.h"

namespace slipstream {

// Used on one thread.
class PartitionLoads {
 public:
  // Starts with the load that the last owner has measured.
  void Begin(const MirroredPartition& partition, int64_t load);
  // Updates the rates, unless it has done so within the last second.
  void Measure(const MirroredPartitions& partitions, std::chrono::steady_clock::time_point now);
  // Returns the rate of about the last 30 seconds, or the rate that copies the backlog in 5 minutes if that is higher.
  // 0: the partition is quiet.
  int64_t Of(const MirroredPartition& partition) const;
  int64_t total() const { return total_; }  // at the last Measure

 private:
  struct Measured {
    uint64_t bytes = 0;  // of the partition at that time
    double rate = 0;
  };
  static int64_t LoadOf(const MirroredPartition& partition, double rate);

  absl::flat_hash_map<ShareKey, Measured> measured_;
  std::chrono::steady_clock::time_point measured_at_;
  int64_t total_ = 0;
};

}  // namespace slipstream
