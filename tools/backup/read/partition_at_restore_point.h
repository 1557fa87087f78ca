// Turns the stored batches of a partition into those of a restore point: leaves out what lies beyond its ends, and ends
// every transaction as the ledger says. Does no I/O.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <span>
#include <vector>

#include "tools/backup/read/transaction_ledger.h"
#include "tools/backup/restore_plan.h"

namespace slipstream {

// Returns true if the mark lacks offsets between `reached` and the range.
bool FollowsGap(const PlannedRange& range, const PartitionMark& mark, Offset reached);

class PartitionAtRestorePoint {
 public:
  // `partition`, `mark` and `ledger` outlive this. `time`: of the restore point.
  PartitionAtRestorePoint(const TopicPartition& partition, const PartitionMark& mark, const TransactionLedger& ledger,
                          Timestamp time)
      : partition_(partition), mark_(mark), ledger_(ledger), time_(time) {}

  // Call it before Take, or instead of it if the range `is_lost`. Where offsets are missing it returns abort markers
  // for the open transactions, at those offsets: a producer's next marker may be that of another transaction.
  std::vector<std::byte> PassHole(const PlannedRange& range, bool is_lost);
  // Takes the bytes of the next range, and returns the batches of the restore point among them. A commit marker that
  // came too late becomes an abort marker, in place. kDataLoss: they are no whole batches.
  absl::StatusOr<ByteSpan> Take(std::span<std::byte> bytes, Offset range_end);
  // The same, but it changes no byte. Only IsOwnMarker then tells that a commit marker counts as an abort marker.
  absl::StatusOr<ByteSpan> TakeUnchanged(ByteSpan bytes, Offset range_end) { return Walk(bytes, range_end, {}); }
  // Returns the markers that end the transactions which are still open after the last range.
  std::vector<std::byte> Finish();

  // Returns true for a marker that Take or Finish has made. The source has another batch there, or none.
  bool IsOwnMarker(Offset offset) const;
  Offset end() const { return end_; }  // of the batches so far
  bool has_transactions() const { return has_transactions_; }
  int64_t committed() const { return committed_; }  // transactions that got a marker of ours
  int64_t aborted() const { return aborted_; }

 private:
  struct Producer {
    std::vector<SeenMarker> markers;  // the last ones
    int32_t coordinator_epoch = 0;
    std::optional<int16_t> open_epoch;  // of the records of its open transaction
    bool must_abort = false;            // a hole cuts that transaction, and had no offset left for a marker
  };
  // Appends a marker at end(), which ends the producer's open transaction. `commit`: nullptr aborts it.
  void AddMarker(int64_t id, Producer& producer, const Decision* commit, std::vector<std::byte>& markers);
  // `writable`: the same bytes, or empty.
  absl::StatusOr<ByteSpan> Walk(ByteSpan bytes, Offset range_end, std::span<std::byte> writable);
  absl::Status TakeTransactional(const RecordBatchView& batch, std::span<std::byte> writable);

  const TopicPartition& partition_;
  const PartitionMark& mark_;
  const TransactionLedger& ledger_;
  const Timestamp time_;
  absl::btree_map<int64_t, Producer> producers_;  // sorted, so that each restore writes the same markers
  std::vector<Offset> own_markers_;
  Offset end_ = mark_.start;
  LeaderEpoch leader_epoch_{0};
  bool has_transactions_ = false;
  int64_t committed_ = 0, aborted_ = 0;
};

}  // namespace slipstream
