// The ranges of one partition in a restore plan, packed. A week has ten million ranges for 1,000 busy partitions, and
// each takes about 14 bytes here. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"

namespace slipstream {

struct PlannedRange {
  const TopicPartition* partition = nullptr;  // in RestorePlan::partitions
  size_t object = 0;                          // in RestorePlan::objects
  uint64_t position = 0, size = 0;
  uint32_t crc = 0;
  Offset from, end;   // its batches from `end` on are not wanted
  size_t number = 0;  // among the ranges of its partition
};

// Returns true if the download from `first` to `last` also takes `next`. Reading a few unwanted bytes takes less time
// than another request.
bool SharesDownload(const PlannedRange& first, const PlannedRange& last, const PlannedRange& next);
// A request carries 4 MiB at most. So the download of a larger range has several, which run at the same time.
uint64_t RequestsForDownload(uint64_t size);

class RangeList {
 public:
  // Reads the ranges in their order. The list outlives it.
  class Cursor {
   public:
    bool at_end() const { return range_.number >= end_; }
    const PlannedRange& range() const { return range_; }  // at the end only its number is valid
    void Advance();

   private:
    friend RangeList;
    Cursor(const RangeList& list, size_t block, size_t end);
    void Unpack();

    const RangeList* list_;
    size_t end_;
    size_t position_ = 0;  // of the next range in its block
    PlannedRange range_;
  };

  // Gives the range its number. REQUIRES: it follows the others in offsets and objects.
  void Add(const PlannedRange& range);

  size_t size() const { return size_; }
  uint64_t bytes() const { return bytes_; }
  uint64_t range_bytes_max() const { return range_bytes_max_; }

  Cursor From(size_t number, size_t count_max = SIZE_MAX) const;
  // Begins with the first range that ends after `offset`.
  Cursor From(Offset offset) const;

 private:
  struct Block {
    Offset from;  // of its first range
    size_t object = 0;
    std::vector<std::byte> packed = {};
  };

  std::vector<Block> blocks_;
  PlannedRange last_;
  size_t size_ = 0;
  uint64_t bytes_ = 0, range_bytes_max_ = 0;
};

}  // namespace slipstream
