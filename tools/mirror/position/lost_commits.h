// Finds the transactions that `promote` has aborted in a link's copy, and that the old source has committed. Both logs
// have their first batches at the same offsets, so comparing batches does not show them.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "tools/mirror/position/mirror_position.h"

namespace slipstream {

// A partition in a failback: the source has the link's copy, and the target has the original.
struct PartedLogs {
  PartitionReader &source, &target;
  TopicPartition from, to;
  Offset common_end;  // after the last batch that both have
  Offset source_end, target_start, target_end;
  std::function<asio::awaitable<bool>()> may_be_compacted;  // the source's topic
};

// Returns the transactions that begin before the common end and that only the target has committed, the oldest first.
// It reads the target from their first batches on. If compaction may have changed them in the source, it also reads
// the target's own records, and back to the previous marker of each producer that commits there.
// REQUIRES: the target has ended all transactions that begin before the common end. `logs` outlives the call.
asio::awaitable<absl::StatusOr<std::vector<LostCommit>>> FindLostCommits(const PartedLogs& logs);

// Returns true if the batch is a commit marker. One that compaction has emptied has no records left to commit.
bool IsCommitMarker(const RecordBatchView& batch);

}  // namespace slipstream
