// The remote storage to which leaders copy old segments (KIP-405). A follower reads only the leader epochs and producer
// state of a segment from it. Consumers get the records from the leader.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/base/uuid.h"
#include "log/leader_epoch_cache.h"

namespace slipstream {

struct TopicIdPartition {
  TopicPartition partition;
  Uuid topic_id;
};

struct RemoteSegment {
  TopicIdPartition partition;
  std::string name;  // unique in the storage; offsets are not, as several leaders may have copied the same records
  Offset base_offset;
  Offset last_offset;  // of its last record
};

// Thread-safe. Calls block, but must return after a limited time, since a stopping follower waits for them. Returns
// kNotFound if the storage does not have what was asked for. After any error the caller tries again later.
class RemoteStorage {
 public:
  virtual ~RemoteStorage() = default;

  // Returns the segment that has the record at `offset`, written in leader epoch `epoch`.
  virtual absl::StatusOr<RemoteSegment> FindSegment(const TopicIdPartition& partition, LeaderEpoch epoch,
                                                    Offset offset) = 0;
  // Returns the leader epochs of the log up to the end of the segment. Epochs and start offsets both ascend.
  virtual absl::StatusOr<std::vector<EpochStart>> LeaderEpochs(const RemoteSegment& segment) = 0;
  // Returns the state of all producers at the end of the segment: the content of a .snapshot file.
  virtual absl::StatusOr<std::string> ProducerSnapshot(const RemoteSegment& segment) = 0;
};

}  // namespace slipstream
