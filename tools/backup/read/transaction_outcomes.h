// Finds out which transactions of a partition count as aborted at a restore point, from its ranges in their order. Does
// no I/O.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <vector>

#include "session/wire/messages/fetch.h"
#include "tools/backup/read/partition_at_restore_point.h"
#include "tools/backup/read/range_reader.h"

namespace slipstream {

// A transaction that counts as aborted only because it had not ended at the restore point, or where a hole begins.
struct UnendedTransaction {
  int64_t producer_id = -1;
  OffsetRange offsets;
  bool operator==(const UnendedTransaction&) const = default;
};

class TransactionOutcomes {
 public:
  // `plan` and `ledger` outlive this. REQUIRES: `partition` is a key in plan.partitions.
  TransactionOutcomes(const RestorePlan& plan, const TopicPartition& partition, const TransactionLedger& ledger)
      : planned_(plan.partitions.at(partition)),
        at_restore_point_(partition, planned_.mark, ledger, plan.summary.time) {}

  size_t taken() const { return taken_; }  // ranges so far
  // Takes the partition's next range. A damaged one is a hole. kDataLoss: its bytes are no whole batches.
  absl::Status Take(const RangeReader::Read& read);

  // Returns true if all transactions with records below `end` have ended in the ranges so far.
  bool KnowsAllBelow(Offset end) const;
  // Returns the aborted transactions that overlap these offsets. REQUIRES: KnowsAllBelow(to).
  std::vector<AbortedTransaction> AbortedWithin(Offset from, Offset to) const;
  std::vector<UnendedTransaction> UnendedWithin(Offset from, Offset to) const;  // some of those

 private:
  struct Aborted {
    AbortedTransaction transaction;
    Offset marker;
  };
  absl::Status TakeBatches(ByteSpan batches, bool are_stored = false);

  const PlannedPartition& planned_;
  PartitionAtRestorePoint at_restore_point_;
  size_t taken_ = 0;
  Offset taken_to_;
  absl::flat_hash_map<int64_t, Offset> open_;  // the first offset, by producer
  std::vector<Aborted> aborted_;               // in the order of their markers
};

}  // namespace slipstream
