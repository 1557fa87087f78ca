// Finds the records of an append by their contents. A target that builds new batches for each fetch may leave out their
// producer, by which an append otherwise knows its own.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>

#include "fetcher/client/fixed_source.h"
#include "fetcher/client/partition_reader.h"

namespace slipstream {

// Where the records of one partition's append come from.
struct AppendSource {
  asio::io_context& io;
  FixedSource& records;
  TopicPartition partition;
  Offset start;
};

struct MatchedAppend {
  int64_t records = 0;
  Offset first, end;  // at the target; -1 without records
};

// Returns how many of the source's records the target has in [from, to), in order from the first one on. Others may lie
// between them: of a b c d, the log a x b d has two. kUnavailable: the log cannot be read up to `to` yet.
asio::awaitable<absl::StatusOr<MatchedAppend>> MatchAppended(AppendSource source, PartitionReader& target,
                                                             TopicPartition partition, Offset from, Offset to);

}  // namespace slipstream
