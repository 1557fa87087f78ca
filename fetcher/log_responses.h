// Computes a log's part of a response: errors, epochs, where it diverges from a follower's. Used by the embedded leader
// and by moves between log dirs, on the thread that owns the log.
#pragma once

#include <optional>

#include "log/partition_log.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {

// Returns true if the log that `asked` describes is not a prefix of `log`. `data` then says where they diverge
// (diverging_epoch), or has the error OFFSET_OUT_OF_RANGE if that is unknown. False also if `asked` has no epoch
// (LD-05).
bool Diverges(const PartitionLog& log, const FetchPartition& asked, PartitionData& data);
// Returns the error code for the result of a read.
KafkaError ErrorOfRead(const absl::Status& read);
// Returns the error for a request that names a leader epoch; kNone for -1, which means not given (LD-03).
KafkaError CheckLeaderEpoch(LeaderEpoch asked, LeaderEpoch current);
// Returns true if the records at `offset` are in remote storage only.
bool IsOnlyRemote(const PartitionLog& log, Offset offset);
// Writes into a response how far the log goes for its readers.
void FillOffsets(const PartitionLog& log, PartitionData& data);
// Writes the error of a read into a response, which then has no offsets.
void SetReadError(KafkaError error, PartitionData& data);
struct RecordsToRead {
  Offset offset, bound;
  uint64_t bytes_max = 0;
  bool first_may_exceed = false;  // else no bytes are returned if even the first batch is larger than `bytes_max`
  EmptyBatches empty = EmptyBatches::kSkip;
};
// Reads the records of a response, and the aborted transactions among them if `data` has room for these. After an error
// `data` says which.
LogSlice ReadRecords(PartitionLog& log, const RecordsToRead& wanted, PartitionData& data);
// Fills in a consumer's part of a response without its records, and returns which those are; nullopt: none.
std::optional<RecordsToRead> PlanReadForConsumer(const PartitionLog& log, const FetchPartition& asked,
                                                 bool read_committed, PartitionData& data);
// Fills in a consumer's part of a response from a log that this broker follows. The first batch may exceed the limit.
LogSlice ReadForConsumer(PartitionLog& log, const FetchPartition& asked, bool read_committed, PartitionData& data);
// Returns the leader epoch at `offset`; -1: none is known there.
LeaderEpoch EpochAt(const PartitionLog& log, Offset offset);

}  // namespace slipstream
