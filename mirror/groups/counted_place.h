// Finds where an offset of the source lies at the target by counting the records between it and a known pair.
#pragma once

#include <absl/status/statusor.h>

#include <optional>

#include "fetcher/client/partition_reader.h"
#include "mirror/position/position_note.h"

namespace slipstream {

// nullopt: the source lacks records by now that may have been copied, some were copied twice, or there are too many.
asio::awaitable<absl::StatusOr<std::optional<Offset>>> CountToTarget(PartitionReader& source, TopicPartition partition,
                                                                     Offset offset, NotedPlace around);

}  // namespace slipstream
