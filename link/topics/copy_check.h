// Finds out whether a topic of the target is an exact copy, before the link takes it over: afterwards nobody else can
// write to it.
#pragma once

#include <absl/status/status.h>

#include "fetcher/client/partition_reader.h"

namespace slipstream {

// Returns OK if the target's partition is empty, or if the source has its last records at the same offsets.
// kFailedPrecondition says what differs. Other errors are those of PartitionReader.
asio::awaitable<absl::Status> CheckCopy(PartitionReader& source, TopicPartition from, PartitionReader& target,
                                        TopicPartition to);

}  // namespace slipstream
