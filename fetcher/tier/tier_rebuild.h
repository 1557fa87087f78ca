// Rebuilds the state of a log whose next records the leader has in remote storage only (TS-04..TS-06). The follower
// does not copy these records. It finds the remote segment with the last of these records, reads leader epochs and
// producer state from there, and continues after that segment.
#pragma once

#include <absl/status/statusor.h>

#include <optional>

#include "fetcher/tier/remote_storage.h"
#include "log/base/offset.h"
#include "log/remote_log_state.h"

namespace slipstream {

// The offsets of the leader's log.
struct TieredLeader {
  Offset log_start_offset;        // may be in remote storage
  Offset local_log_start_offset;  // below it records are in remote storage only
  LeaderEpoch local_start_epoch;  // of the record at local_log_start_offset
  Offset log_end_offset;
};

// The last record that the leader has in remote storage only.
struct RemoteTarget {
  LeaderEpoch epoch;
  Offset offset;
  bool operator==(const RemoteTarget&) const = default;
};

// Returns the epoch whose end offset TargetOf needs from the leader: the one before local_start_epoch. nullopt if
// local_start_epoch is 0, because no epoch comes before it. REQUIRES: local_start_epoch >= 0.
std::optional<LeaderEpoch> EpochToLookUp(const TieredLeader& leader);

// Returns the record before local_log_start_offset (TS-04). `earlier`: the leader's response about EpochToLookUp,
// which may name an older epoch. If the named epoch ends at local_log_start_offset, it is the record's epoch. If it
// ends below, the record's epoch is local_start_epoch.
RemoteTarget TargetOf(const TieredLeader& leader, std::optional<EpochEndOffset> earlier);

// Finds the segment with `target` (TS-05), and reads the state for a log that begins after this segment. The segment
// may also have records that are still in the leader's local log; they are skipped too. Returns kUnavailable if the
// storage contradicts the leader, which can happen for a while after an unclean election. Blocks.
absl::StatusOr<RemoteLogState> ReadRemoteState(RemoteStorage& storage, const TopicIdPartition& partition,
                                               const TieredLeader& leader, const RemoteTarget& target);

}  // namespace slipstream
