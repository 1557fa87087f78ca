// Reads the partitions of a restore point from any offsets on, with the outcomes of their transactions.
//
// The partitions advance together, object by object, so each object is downloaded once. If a caller asks for other
// offsets than the next ones, reading begins again at the oldest wanted range, with the downloads that still exist.
#pragma once

#include <absl/container/node_hash_map.h>
#include <absl/status/statusor.h>

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "tools/backup/read/range_reader.h"
#include "tools/backup/read/transaction_outcomes.h"

namespace slipstream {

struct WantedRecords {
  TopicPartition partition;
  Offset from;

  // The result. `aborted` decides how a transaction ends. Its marker may say otherwise.
  std::vector<ByteSpan> batches = {};  // whole ones, valid until the next Read. The first may begin below `from`
  std::vector<AbortedTransaction> aborted = {};
  std::vector<UnendedTransaction> unended = {};  // among the aborted ones
  Offset next = {};                              // after them
  bool is_at_end = false;
  absl::Status damage = {};            // why no records follow
  std::vector<OffsetRange> lost = {};  // the damaged ranges that it has passed
  Offset end = {};                     // of the partition at the restore point
};

// Used by one thread at a time. Blocks.
class CommittedReader {
 public:
  // Readers on other threads may use the same downloads. `ledger` outlives this.
  CommittedReader(std::shared_ptr<ObjectDownloads> downloads, const TransactionLedger& ledger)
      : downloads_(std::move(downloads)), plan_(downloads_->plan()), ledger_(ledger) {}
  // All outlive this.
  CommittedReader(ObjectStore& store, const RestorePlan& plan, const TransactionLedger& ledger)
      : CommittedReader(std::make_shared<ObjectDownloads>(store, plan), ledger) {}

  // Reads about `bytes_max` of these partitions. It returns less after `wait_max`, but reads at least one range.
  // Errors are those of the store; call it again after one that may pass. REQUIRES: the plan has the partitions.
  absl::Status Read(std::span<WantedRecords> wanted, size_t bytes_max, std::chrono::milliseconds wait_max);

 private:
  struct Partition {
    const PlannedPartition& planned;
    TransactionOutcomes outcomes;
    size_t next_range = 0;            // in planned.ranges
    Offset next = {};                 // where the downloads under way continue; -1: they lack its next range
    WantedRecords* wanted = nullptr;  // during Read
    absl::Status damage = {};
  };

  Partition& Of(const TopicPartition& name);
  void BeginDownloads();
  absl::Status Collect(size_t bytes_max, std::chrono::milliseconds wait_max);
  absl::StatusOr<bool> DownloadNext();  // into ahead_; false: there is no more
  absl::Status Deliver(const RangeReader::Read& read, Partition& partition);
  // Reads on until the transactions of the first range in ahead_ have ended.
  absl::Status FindOutcomes(const PlannedRange& range, Partition& partition);
  absl::Status TakeOutcomes(const RangeReader::Read& read, Partition& partition) const;

  const std::shared_ptr<ObjectDownloads> downloads_;
  const RestorePlan& plan_;
  const TransactionLedger& ledger_;
  absl::node_hash_map<TopicPartition, Partition> partitions_;
  std::optional<RangeReader> ranges_;
  std::deque<RangeReader::Read> ahead_;  // downloaded, and not delivered yet
  uint64_t ahead_bytes_ = 0;
  std::vector<std::shared_ptr<const void>> delivered_;  // by the last Read
};

}  // namespace slipstream
