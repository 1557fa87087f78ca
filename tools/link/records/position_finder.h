// Finds where each partition of a link continues, by comparing its log with the source's.
#pragma once

#include <deque>

#include "fetcher/client/partition_reader.h"
#include "tools/link/link_config.h"
#include "tools/link/records/purged_gaps.h"
#include "tools/link/records/record_path.h"

namespace slipstream {

// Used on the thread of the catalog.
class PositionFinder {
 public:
  // All outlive this. `reader` asks `source`.
  PositionFinder(TaskGroup& tasks, const LinkConfig& config, const ClusterMetadata& source, PartitionReader& reader,
                 const CopyLeadership& leadership, LinkedPartitions& partitions, RecordPath& records,
                 TombstoneWatch& tombstones, PurgedGaps& purged_gaps)
      : tasks_(tasks),
        config_(config),
        source_(source),
        source_partitions_(reader),
        leadership_(leadership),
        partitions_(partitions),
        records_(records),
        tombstones_(tombstones),
        purged_gaps_(purged_gaps) {}

  // Begins to copy the partitions that this broker leads alone by now. A follower in the ISR could be elected without
  // the last records, and this broker would truncate them.
  void BeginWhereLeading();
  // kDataLoss: the log lacks records between its ends that the source has. `start`: of the source's log.
  asio::awaitable<absl::Status> CheckNothingIsLost(LinkedPartition& partition, Offset start);

 private:
  asio::awaitable<void> FindQueuedPositions();
  asio::awaitable<void> FindPosition(LinkedPartition& partition);
  asio::awaitable<absl::Status> CompareLogs(LinkedPartition& partition);
  // Returns true if the copy may continue at `start`, the source's log start offset, though its log ends below that.
  asio::awaitable<absl::StatusOr<bool>> MayPassGap(const LinkedPartition& partition, Offset start);
  // Sets where the next fetch begins. `start`, `end`: of the source's log.
  asio::awaitable<absl::Status> SetPosition(LinkedPartition& partition, HostedPartition& hosted, Offset start,
                                            Offset end, bool passes_gap);

  TaskGroup& tasks_;
  const LinkConfig& config_;
  const ClusterMetadata& source_;
  PartitionReader& source_partitions_;
  const CopyLeadership& leadership_;
  LinkedPartitions& partitions_;
  RecordPath& records_;
  TombstoneWatch& tombstones_;
  PurgedGaps& purged_gaps_;
  std::deque<LinkedPartition*> queued_;  // they count as searching
  size_t searchers_ = 0;                 // calls of FindQueuedPositions
};

}  // namespace slipstream
