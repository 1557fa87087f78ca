// A partition as it is handed to a fetcher thread.
#pragma once

#include <memory>

#include "fetcher/partition_progress.h"
#include "log/base/topic_partition.h"
#include "log/base/uuid.h"
#include "log/partition_log.h"

namespace slipstream {

struct InitialFetchState {
  TopicPartition partition;
  Uuid topic_id;  // zero: the broker is too old to send one
  LeaderEpoch leader_epoch;
  PartitionLog* log = nullptr;  // used by the fetcher's thread alone until the partition is removed again
  std::shared_ptr<PartitionProgress> progress;
  bool is_behind = false;  // it comes from the bulk lane of another thread, and begins in this one's
};

}  // namespace slipstream
