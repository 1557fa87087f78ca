// Finds where the copy of a partition continues, from the checkpoint that a mirror has left. The header of the target's
// last batch tells how many records were copied after the checkpoint, and they are counted in the source.
#pragma once

#include <absl/status/statusor.h>

#include <optional>

#include "fetcher/client/partition_reader.h"
#include "tools/copies/notes/mirror_checkpoint.h"
#include "tools/mirror/position/mirror_position.h"

namespace slipstream {

// Returns who may write after the log's last batch; nullopt: no batch is left.
asio::awaitable<absl::StatusOr<std::optional<ProducerStamp>>> ReadNextProducer(PartitionReader& reader,
                                                                               TopicPartition partition, Offset end);
// Returns true if the batch that ends at `end` is there, and names its producer. Ask about a batch of our own to learn
// whether the cluster shows producers: one that builds new batches for each fetch may not.
asio::awaitable<absl::StatusOr<bool>> NamesProducerBelow(PartitionReader& reader, TopicPartition partition, Offset end);

// Returns how many records a log that ends at `end` has lost at least. Each sequence number before `next` has taken an
// offset, which neither retention nor compaction gives back. Pure.
// If a log is emptied under a running mirror, our brokers and Kafka with KAFKA-15591 refuse the batches that are on
// their way. Other brokers take them, and the sequence then shows the loss even without a checkpoint.
int64_t CountLostBefore(Offset end, const ProducerStamp& next);

// What the target's log has behind the checkpoint.
enum class SinceCheckpoint : uint8_t {
  kCopied,         // `count` records, copied one after the other; 0: none
  kDeleted,        // `count` records, of which no batch is left to show who wrote them
  kLostEnd,        // the log ends before the place of the checkpoint
  kJumpNotBegun,   // records that were sent before the checkpoint; none after it
  kHasMore,        // `count` copied records, and others
  kLacksRecords,   // fewer records than were copied
  kOthersWrote,    // the last batch is somebody else's; consumers may not see it, if it was aborted
  kNoLongerCounts  // the copy has jumped since, or the topic is a new one
};
struct CopiedSince {
  SinceCheckpoint what;
  int64_t count = 0;
};
// `end`: of the target's log. `next`: who wrote its last batch, with the sequence after it; nullopt: no batch is left.
// Pure.
CopiedSince CompareWithCheckpoint(const MirrorCheckpoint& checkpoint, Offset end,
                                  const std::optional<ProducerStamp>& next);

// The last known pair at or before `end`, an offset of the target. Pure.
struct OlderPlace {
  OffsetPair from;
  bool is_exact = false;  // both logs run equally from there to the next known pair
};
std::optional<OlderPlace> FindOlderPlace(const MirrorCheckpoint& checkpoint, Offset end);

// A place in the source, behind a number of copied records.
struct CountedPlace {
  Offset next;
  LeaderEpoch last_epoch;   // of the batch before it; -1: unknown
  bool is_exact = true;     // false: records are missing there by now; the place may be too early, but not too late
  bool is_expired = false;  // they were at the log's start, so that no later ones replace them
};
// Counts `count` records from `start` on that a mirror copies. Missing ones count too. kOutOfRange: the source has
// fewer.
asio::awaitable<absl::StatusOr<CountedPlace>> CountCopied(PartitionReader& source, TopicPartition partition,
                                                          Offset start, int64_t count);
// Returns true if the target's last record is the one that a mirror would have copied there, counting from `noted`.
asio::awaitable<absl::StatusOr<bool>> EndsWithCountedRecord(PartitionReader& source, TopicPartition from,
                                                            PartitionReader& target, TopicPartition to,
                                                            OffsetPair noted, Offset target_end);

// The ends of both logs, for a partition with a checkpoint.
struct EndsOfBothLogs {
  Offset source_start, source_end;
  Offset target_end;  // all in-sync replicas have it
};
// Returns the position if it follows from the ends alone, without a read; nullopt: see FindPositionByCheckpoint.
std::optional<MirrorPosition> PositionFromEnds(const MirrorCheckpoint& checkpoint, const EndsOfBothLogs& ends);
// nullopt: the checkpoint does not count, so the logs have to be compared.
asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> FindPositionByCheckpoint(PartitionReader& source,
                                                                                        TopicPartition from,
                                                                                        PartitionReader& target,
                                                                                        TopicPartition to,
                                                                                        MirrorCheckpoint checkpoint);

// Returns true if `ends` look as after a kill: the target has a few records more than the checkpoint says. Pure.
bool LooksLikeOutdatedCheckpoint(const MirrorCheckpoint& checkpoint, const EndsOfBothLogs& ends);
// Returns what FindPositionByCheckpoint does, in fewer round trips: it counts in the source while it checks that the
// target still ends as in `ends`, with records of the checkpoint's producer. nullopt: it does not, so call that one.
// REQUIRES: LooksLikeOutdatedCheckpoint(checkpoint, ends), and the target's end in `ends` was read before this call.
asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> FindPositionAfterOutdatedCheckpoint(
    asio::io_context& io, PartitionReader& source, TopicPartition from, PartitionReader& target, TopicPartition to,
    MirrorCheckpoint checkpoint, EndsOfBothLogs ends);

}  // namespace slipstream
