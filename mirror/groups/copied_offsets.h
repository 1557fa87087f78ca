// Where records of the source lie at the target. Plain data, one per partition.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>

#include "log/offset.h"

namespace slipstream {

// Records with consecutive offsets in both clusters: `count` of them, from these offsets on.
struct OffsetRun {
  Offset source, target;
  int64_t count = 0;
};

// Holds the latest part of a copy. A run ends at each control batch or compacted record, so that a partition without
// transactions needs a single one.
class CopiedOffsets {
 public:
  static constexpr size_t kRunsMax = 4096;  // older ones are dropped

  // Forgets all runs and begins at these offsets.
  void Begin(Offset source, Offset target);
  // REQUIRES: runs arrive in order, and none lies before the offsets of Begin.
  void Add(const OffsetRun& run);

  // Returns where a consumer at `source` continues at the target: at the first copied record from `source` on.
  // nullopt: the map begins later. REQUIRES: everything below `source` is copied.
  std::optional<Offset> Translate(Offset source) const;

 private:
  Offset begin_;       // of what the map knows
  Offset target_end_;  // after the last record
  std::deque<OffsetRun> runs_;
};

}  // namespace slipstream
