// Reads the batches that partitions had at the restore point of a plan. Those of one partition come in offset order.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <optional>
#include <vector>

#include "tools/backup/read/partition_at_restore_point.h"
#include "tools/backup/read/range_reader.h"

namespace slipstream {

// Used on one thread. Blocks.
class RestorePointReader {
 public:
  struct Batches {
    const TopicPartition* partition = nullptr;
    ByteSpan bytes;                   // until the next call; empty only at a lost range
    std::optional<Offset> lost = {};  // a lost range begins there; `bytes` has the markers that it causes
  };
  // The partitions to read. Each begins with the range that has this offset; 0 is its start.
  using Starts = std::map<TopicPartition, Offset>;

  // REQUIRES: the plan has the partitions, and the ranges that are left out have no transactions. All but `starts`
  // outlive this.
  RestorePointReader(ObjectStore& store, const RestorePlan& plan, const TransactionLedger& ledger,
                     const Starts& starts);
  RestorePointReader(const RestorePointReader&) = delete;
  RestorePointReader& operator=(const RestorePointReader&) = delete;

  // Returns the next batches; nullopt: there are none. kDataLoss names what is missing or damaged.
  absl::StatusOr<std::optional<Batches>> Next();

  const std::map<TopicPartition, PartitionAtRestorePoint>& partitions() const { return partitions_; }

 private:
  std::optional<Batches> NextLastMarkers();

  const bool passes_damage_;
  RangeReader ranges_;
  std::optional<RangeReader::Read> read_;
  PartitionAtRestorePoint* untaken_ = nullptr;  // of read_, if the markers before it were returned, but not its batches
  std::map<TopicPartition, PartitionAtRestorePoint> partitions_;
  std::map<TopicPartition, PartitionAtRestorePoint>::iterator unfinished_;
  std::vector<std::byte> markers_;
};

}  // namespace slipstream
