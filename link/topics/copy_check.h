// Checks that a partition of the target is an exact copy of the source's, before a link takes it over.
#pragma once

#include <absl/status/status.h>

#include "fetcher/client/partition_reader.h"
#include "log/asio.h"
#include "log/topic_partition.h"

namespace slipstream {

// Returns OK if the target's partition is empty, or if the source has its last records at the same offsets, and both
// have committed the same transactions. kFailedPrecondition says what differs. kUnavailable: one of these transactions
// is still open. Other errors are those of PartitionReader.
asio::awaitable<absl::Status> CheckCopy(PartitionReader& source, TopicPartition from, PartitionReader& target,
                                        TopicPartition to);

}  // namespace slipstream
