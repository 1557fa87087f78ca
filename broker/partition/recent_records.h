// Large appends of a link, which stay in the memory of the source's response until the followers have them. So they can
// go past the page cache. Followers that are further behind read the segment files, and small appends are in
// RecentBatches. Used on the log's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "log/base/bytes.h"
#include "log/base/offset.h"

namespace slipstream {

class RecentRecords {
 public:
  // Adds whole batches that were appended behind the others. `memory` keeps them; they do not change any more. `held`:
  // an object of the caller that is released when the batches leave this list, so that the caller can count what waits
  // for followers. `memory` may live longer, because responses that are being sent refer to it.
  void Add(ByteSpan batches, std::shared_ptr<const void> memory, std::shared_ptr<const void> held = nullptr);
  struct Slice {
    ByteSpan batches;  // empty: the first one is not in memory
    std::shared_ptr<const void> memory;
  };
  // Returns batches from the one with `offset` on: at least one, and no more than fit into `bytes_max`.
  Slice Find(Offset offset, uint64_t bytes_max) const;
  // Releases batches below `offset`: all live followers have them.
  void ForgetBelow(Offset offset);
  void Clear() { runs_.clear(); }
  bool empty() const { return runs_.empty(); }

 private:
  // Where a batch ends, for some of the batches, so that a search reads few headers.
  struct BatchEnd {
    Offset next_offset;
    size_t bytes = 0;  // from the beginning of the run
  };
  // What came in one append.
  struct Run {
    ByteSpan batches;
    std::shared_ptr<const void> memory, held;
    Offset base_offset;
    std::vector<BatchEnd> ends;  // the last one is that of the run
  };

  std::deque<Run> runs_;  // by offset; there may be gaps between them
};

}  // namespace slipstream
