// The leader's side of the tombstone bound: raises it as far as all replicas have compacted. broker/README.md has the
// rules. Used on the log's thread.
#pragma once

#include <absl/status/status.h>

#include <optional>

#include "broker/partition/in_sync_replicas.h"
#include "log/base/clock.h"
#include "log/partition_log.h"

namespace slipstream {

class TombstoneBound {
 public:
  // Updates the log's TombstoneState. Returns true if its bound has risen.
  bool Raise(PartitionLog& log, const InSyncReplicas& replicas, Clock& clock);
  // Returns an error that names a follower if it has held the bound back for delete.retention.ms, and for a minute.
  absl::Status CheckProgress(const PartitionLog& log, const InSyncReplicas& replicas, Clock::TimePoint now) const;
  // Returns the offset from which the next round of compaction must keep tombstones and markers.
  static Offset ForCompaction(const PartitionLog& log, const InSyncReplicas& replicas);

 private:
  struct Held {
    Clock::TimePoint since;
    Offset compacted;  // of the leader's log at that time
  };
  std::optional<Held> held_;  // nullopt: the leader has not compacted beyond the bound
};

}  // namespace slipstream
