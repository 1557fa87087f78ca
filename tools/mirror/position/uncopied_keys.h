// Checks by keys how far the copy of a compacted partition has come. Either log may have lost records that the other
// has.
#pragma once

#include <absl/status/statusor.h>

#include "fetcher/client/partition_reader.h"

namespace slipstream {

struct LogRange {
  PartitionReader& reader;
  TopicPartition partition;
  Offset start, end;
};

// Returns the source's offset from which records must be copied so that each key in its range gets its last value;
// `source.end` if the copy has all these values. Reads both ranges. Errors are those of CommittedBatches.
asio::awaitable<absl::StatusOr<Offset>> FindFirstUncopiedKey(const LogRange& source, const LogRange& copy);

}  // namespace slipstream
