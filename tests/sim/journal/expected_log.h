// What a log must have after a crash, and what it may have. Each batch holds one record with a key.
#pragma once

#include <absl/status/status.h>

#include <cstddef>
#include <map>
#include <vector>

#include "log/partition_log.h"
#include "tests/sim/random.h"

namespace slipstream::sim {

class ExpectedLog {
 public:
  // Returns the batch for this offset. From now on the log may have it.
  ByteSpan Draw(Offset offset, int32_t epoch, Random& random);

  void Acknowledge(Offset end) { acknowledged_ = std::max(acknowledged_, end); }
  void AllowCompactionBelow(Offset end) { compacted_below_ = std::max(compacted_below_, end); }
  void AllowRetentionBelow(Offset start) { start_ = std::max(start_, start); }
  void AllowTruncationTo(Offset end) { acknowledged_ = std::min(acknowledged_, end); }
  void RequireTruncationTo(Offset end);

  Offset acknowledged() const { return acknowledged_; }
  Offset compacted_below() const { return compacted_below_; }

  // kDataLoss: an acknowledged record is missing. kInternal: another fault. `log` nullptr: there is none.
  absl::Status Check(PartitionLog* log) const;

 private:
  struct Batch {
    uint64_t key = 0;
    std::vector<std::byte> bytes;
  };
  using Batches = std::map<Offset, Batch>;

  bool MayBeCompacted(Batches::const_iterator batch) const;

  Batches batches_;
  Offset start_{0}, acknowledged_{0}, compacted_below_{0};
};

}  // namespace slipstream::sim
