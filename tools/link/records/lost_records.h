// Finds records that a link's log has lost between its start and its end, as when a segment's file is deleted while the
// link is down. Neither end of the log shows that, and followers take such a gap for the work of compaction.
#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "log/partition_log.h"
#include "log/record/record_batch.h"

namespace slipstream {

// No batch of a log has the offsets from `begin` to before `end`.
struct LogGap {
  Offset begin, end;
  bool operator==(const LogGap&) const = default;
};

// Returns the gaps at the borders of the segments, the newest first. Reads two batch headers of a segment without a
// gap. Our logs have none before a segment, also after compaction. One after a segment's base offset counts only if the
// log `is_uncompacted`. Blocking.
absl::StatusOr<std::vector<LogGap>> FindGapsAtSegments(PartitionLog& log, bool is_uncompacted);

// Returns true if the batch has more records than offsets outside the gap.
bool HasRecordsIn(const RecordBatchView& batch, const LogGap& gap);

// Returns the first of the gaps in which the source has records, without its offsets below `source_start`.
// kUnavailable: an open transaction hides one. Other errors are those of PartitionReader.
asio::awaitable<absl::StatusOr<std::optional<LogGap>>> FindLostRecords(PartitionReader& source,
                                                                       TopicPartition partition, Offset source_start,
                                                                       std::vector<LogGap> gaps);

}  // namespace slipstream
