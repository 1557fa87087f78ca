// Decides which segments of a compacted log the next round may clean, and whether that is worth it (LOG-157). Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>

#include "log/base/offset.h"

namespace slipstream {

// A segment that gets no more appends.
struct SealedSegment {
  Offset base_offset, end_offset;  // the end is the next one's base
  uint64_t bytes = 0;
  Timestamp first_timestamp;    // of its first batch; needed for max.compaction.lag.ms only
  Timestamp largest_timestamp;  // needed for min.compaction.lag.ms only
};

// Returns the offset below which earlier rounds have cleaned everything. Without a checkpoint, or with one outside the
// log, that is the log start, as in Kafka.
Offset FirstDirtyOffset(std::optional<Offset> checkpoint, Offset log_start, Offset log_end);

struct CleanableRange {
  size_t segments = 0;  // how many may be cleaned, counted from the oldest
  uint64_t clean_bytes = 0, dirty_bytes = 0;
  bool overdue = false;  // a dirty segment is older than max.compaction.lag.ms

  double DirtyRatio() const {
    return dirty_bytes == 0 ? 0 : static_cast<double>(dirty_bytes) / static_cast<double>(clean_bytes + dirty_bytes);
  }
  bool WorthCleaning(double min_cleanable_dirty_ratio) const {
    return dirty_bytes > 0 && (overdue || DirtyRatio() > min_cleanable_dirty_ratio);
  }
};

struct CompactionLag {
  Timestamp now;
  std::chrono::milliseconds min{0}, max{0};
};

// Returns the whole segments below `stable` that are old enough; the first one that is too young ends the range.
// REQUIRES: `stable` is not above the last stable offset, so that every transaction is decided, nor above the recovery
// point: otherwise a power cut could take the record that replaced a removed one. Kafka does not have the second bound.
CleanableRange FindCleanableRange(std::span<const SealedSegment> sealed, Offset first_dirty, Offset stable,
                                  const CompactionLag& lag);

}  // namespace slipstream
