// Finds how far an original and its copy have the same records, when either log may have lost its end in a crash and
// got other records since. A checkpoint only proposes pairs of offsets: the records have to confirm them.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "fetcher/reading/same_topic.h"
#include "tools/copies/notes/mirror_checkpoint.h"

namespace slipstream {

// In each OffsetPair here, `source` is an offset of the original, and `target` one of the copy.
struct OriginalAndCopy {
  struct Log {
    PartitionReader& reader;
    TopicPartition partition;
    Offset start, end;
  };
  Log original, copy;
};

struct ProposedPair {
  OffsetPair pair;
  // Both logs should have this many equal records before the pair. 0: the mirror began there, or skipped to there.
  int64_t copies = 0;
};
std::vector<ProposedPair> ProposePairs(const MirrorCheckpoint& checkpoint);  // the newest first. Pure

// A record that consumers see.
struct RowRecord {
  LastRecord record;
  int64_t missing_after = 0;  // offsets up to the next such record, or the row's end, whose records were removed
};
// Compares the last `copies` records of two rows. Records before a hole neither confirm nor contradict. Pure.
Sameness CompareRowEnds(std::span<const RowRecord> original, std::span<const RowRecord> copy, int64_t copies);

// Returns kDifferent also if a log ends before the pair. Errors here are those of CommittedBatches.
asio::awaitable<absl::StatusOr<Sameness>> ConfirmPair(const OriginalAndCopy& logs, ProposedPair proposed);
// Returns the newest pair that neither log contradicts; nullopt: there is none.
asio::awaitable<absl::StatusOr<std::optional<OffsetPair>>> FindConfirmedPair(const OriginalAndCopy& logs,
                                                                             const MirrorCheckpoint& checkpoint);
// Returns the pair after the last equal record from `from` on, before the first difference that no hole explains.
asio::awaitable<absl::StatusOr<OffsetPair>> CompareForward(const OriginalAndCopy& logs, OffsetPair from);

}  // namespace slipstream
