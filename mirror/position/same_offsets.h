// Recognises exact copies, as `mirror --mode link` makes them: both logs have the same batches at the same offsets.
// After an unplanned failover this tells where the copy ended, although no mirror has written anything down.
#pragma once

#include <absl/status/statusor.h>

#include <optional>

#include "fetcher/client/partition_reader.h"
#include "mirror/position/mirror_position.h"

namespace slipstream {

// Returns where the target continues after the last batch that both logs have at the same offsets, with
// OpenQuestion::kAhead if the target has records behind it. nullopt: they have no such batch.
asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> FindExactCopy(PartitionReader& source,
                                                                             TopicPartition from,
                                                                             PartitionReader& target,
                                                                             TopicPartition to);

}  // namespace slipstream
