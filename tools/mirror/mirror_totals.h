// How far a mirror is, over all its partitions. Plain data.
#pragma once

#include <cstddef>
#include <cstdint>

#include "tools/mirror/mirrored_partition.h"

namespace slipstream {

struct MirrorTotals {
  uint64_t bytes = 0, records = 0;  // confirmed by the target
  size_t partitions = 0, caught_up = 0, troubled = 0;
  int64_t lag = 0;         // offsets of the source that the target lacks
  size_t lag_unknown = 0;  // partitions that `lag` leaves out

  MirrorTotals& operator+=(const MirrorTotals& other) {
    bytes += other.bytes;
    records += other.records;
    partitions += other.partitions;
    caught_up += other.caught_up;
    troubled += other.troubled;
    lag += other.lag;
    lag_unknown += other.lag_unknown;
    return *this;
  }

  void CountCopied(const MirroredPartition& partition) {
    bytes += partition.bytes;
    records += partition.records;
  }
  void Count(const MirroredPartition& partition) {
    CountCopied(partition);
    if (!partition.is_copied_here()) return;
    ++partitions;
    lag += partition.knows_lag() ? partition.lag() : 0;
    lag_unknown += partition.knows_lag() ? 0 : 1;
    caught_up += partition.has_everything() ? 1 : 0;
    troubled += partition.needs_help() ? 1 : 0;
  }
};

}  // namespace slipstream
