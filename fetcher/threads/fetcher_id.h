// Which fetcher thread of a leader owns a partition.
#pragma once

#include <cstdint>

#include "log/base/topic_partition.h"

namespace slipstream {

// Returns the same thread for the same arguments, so that add and remove find it (FM-01). In [0, num_replica_fetchers).
int32_t FetcherIdOf(const TopicPartition& partition, int32_t num_replica_fetchers);

}  // namespace slipstream
