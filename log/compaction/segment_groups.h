// Decides which neighbouring segments compaction merges into one (LOG-159). Pure.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "log/base/offset.h"

namespace slipstream {

struct SegmentSizes {
  Offset base_offset, end_offset;
  uint64_t log_bytes = 0, offset_index_bytes = 0, time_index_bytes = 0;
};

// Returns the number of segments in each group, in order. The sums of a group stay within both limits, and its offsets
// within 2^31-1 of the first; a segment that exceeds a limit by itself is a group of one.
std::vector<size_t> GroupSegments(std::span<const SegmentSizes> segments, uint64_t segment_bytes,
                                  uint64_t segment_index_bytes);

}  // namespace slipstream
