// Writes ranges of a source that never changes after the records of topics that are in use. It changes no setting and
// no group. A run that is killed resumes from the checkpoints in the target, and writes no record twice.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tools/restore/cluster/cluster_restore.h"
#include "tools/restore/cluster/topic_in_use.h"

namespace slipstream {

// Used on one thread.
class ClusterAppend {
 public:
  // `checkpoints`: by the target's names. One without a producer is new, and has counted its records. The others
  // outlive this. REQUIRES: the target has read its appends.
  ClusterAppend(asio::io_context& io, const MirrorConfig& config, RestoreTarget& target,
                const RestoreTarget::Checkpoints& checkpoints, FixedSource& source);

  // Reports and counts the partitions that fail, and writes the others.
  // kAlreadyExists: another restore has begun in one of them meanwhile.
  asio::awaitable<absl::Status> Run(const std::function<void()>& on_progress);
  // Reads the appended records back, and looks at the topics again. REQUIRES: Run was OK, and no partition has failed.
  asio::awaitable<absl::Status> Audit();
  ClusterRestoreTotals Totals() const { return TotalsOf(partitions_); }

 private:
  asio::awaitable<absl::Status> StoreFirstCheckpoints(ProducerStamp producer);
  // Returns the topics as they are now. kAborted: one of them was deleted.
  asio::awaitable<absl::StatusOr<TopicsInUse>> LookAtTopics();
  // Removes the partitions from `unproven` whose records are there.
  asio::awaitable<absl::Status> Prove(std::vector<const RestoredPartition*>& unproven);

  asio::io_context& io_;
  const MirrorConfig& config_;
  RestoreTarget& target_;
  FixedSource& source_;
  RestoredPartitions partitions_;
};

}  // namespace slipstream
