// Finds where an offset of a compacted source lies at the target by the first record behind it. The records before a
// group's offset are the older ones, so the two clusters have often removed different ones of them.
#pragma once

#include <absl/status/statusor.h>

#include <optional>

#include "fetcher/client/partition_reader.h"
#include "mirror/position/position_note.h"

namespace slipstream {

// Returns the offset of that record's copy, or of an equal record before it. nullopt: it is gone, it is too far from
// the end, or the source has it again later, so that a later copy could be taken for it.
asio::awaitable<absl::StatusOr<std::optional<Offset>>> FindNextRecord(PartitionReader& source, TopicPartition from,
                                                                      Offset offset, PartitionReader& target,
                                                                      TopicPartition to, NotedPlace around);

}  // namespace slipstream
