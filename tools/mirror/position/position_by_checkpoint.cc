#include "tools/mirror/position/position_by_checkpoint.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "fetcher/client/committed_batches.h"
#include "fetcher/reading/same_topic.h"
#include "log/base/status.h"
#include "log/base/task_group.h"
#include "session/admin/broker_connections.h"
#include "tools/mirror/position/copied_records.h"
#include "tools/mirror/position/record_stretch.h"

namespace slipstream {
namespace {

// Returns the number nearest to `near` that leads from sequence `first` to `last`: sequences wrap at 2^31.
int64_t SequencesBetween(int32_t first, int32_t last, int64_t near) {
  constexpr int64_t kSequences = int64_t{std::numeric_limits<int32_t>::max()} + 1;
  int64_t rest = (int64_t{last} - first - near) % kSequences;
  if (rest > kSequences / 2) rest -= kSequences;
  if (rest < -kSequences / 2) rest += kSequences;
  return near + rest;
}

// The source may have far more records than are counted, in each of thousands of partitions.
int32_t FirstBytesToCount(int64_t records) {
  constexpr int64_t kRecordBytes = 2 << 10, kRecordsMin = 16;
  return static_cast<int32_t>(std::clamp(records, kRecordsMin, kReadBytes / kRecordBytes) * kRecordBytes);
}

// Who has written to a part of the target's log.
struct Writers {
  int64_t others_records = 0;       // of other producers, which consumers see
  int64_t others_offsets = 0;       // of all batches of other producers, also of those that consumers do not see
  std::optional<int32_t> next_own;  // sequence after the last batch of the mirror's own producer; nullopt: it has none
  std::vector<OffsetRange> late;    // its batches after records of others
};
asio::awaitable<absl::StatusOr<Writers>> ReadWriters(PartitionReader& reader, TopicPartition partition, Offset start,
                                                     Offset end, int64_t producer_id) {
  Writers read;
  const absl::StatusOr<Offset> log_start = co_await reader.StartOf(partition);
  if (!log_start.ok()) co_return log_start.status();
  CommittedBatches batches(reader, std::move(partition), std::max(start, *log_start));
  for (Offset at = start; at < end;) {
    const absl::StatusOr<const CommittedBatch*> next = co_await batches.Next();
    if (!next.ok()) co_return next.status();
    if (*next == nullptr) break;
    const RecordBatchView batch = (*next)->view;
    at = batch.next_offset();
    if (batch.producer_id() == producer_id) {
      read.next_own = AdvanceSequence(batch.last_sequence(), 1);
      if (read.others_records > 0) AddRange({batch.base_offset(), at}, read.late);
    } else {
      read.others_offsets += batch.last_offset_delta() + 1;
      if ((*next)->is_visible) read.others_records += batch.record_count();
    }
  }
  co_return read;
}

// Returns false if the records before these two places differ. Where one is gone, nothing speaks against the places.
asio::awaitable<absl::StatusOr<bool>> EndAlike(PartitionReader& source, TopicPartition from, Offset source_end,
                                               PartitionReader& target, TopicPartition to, Offset target_end) {
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<LastRecord> here, co_await ReadLastCommitted(source, from, source_end));
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<LastRecord> there, co_await ReadLastCommitted(target, to, target_end));
  co_return CompareContents(there, here) != Sameness::kDifferent;
}

MirrorPosition AtCheckpoint(const MirrorCheckpoint& checkpoint) {
  return {.source_next = checkpoint.next.source,
          .last_epoch = checkpoint.last_epoch,
          .target_end = checkpoint.next.target,
          .producer = checkpoint.producer};
}

// Returns up to where the source's batches prove that it has the history that the checkpoint knows: to its last batch
// of a noted leader epoch. For sources that do not tell where epochs end. Stops reading once the result reaches
// `enough`.
asio::awaitable<absl::StatusOr<Offset>> ReadToEndOfNotedEpochs(PartitionReader& source, TopicPartition partition,
                                                               const MirrorCheckpoint& checkpoint, Offset start,
                                                               Offset enough) {
  const LeaderEpoch newest = std::max(checkpoint.last_epoch, checkpoint.read_epoch);
  if (newest < LeaderEpoch{0}) co_return start;
  SLIP_CO_ASSIGN_OR_RETURN(const Offset log_start, co_await source.StartOf(partition));
  CommittedBatches batches(source, std::move(partition), std::max(start, log_start));
  Offset proved = start;
  while (proved < enough) {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const batch, co_await batches.Next());
    if (batch == nullptr) break;
    const LeaderEpoch epoch = batch->view.partition_leader_epoch();
    if (epoch > newest) break;
    if (epoch >= LeaderEpoch{0} && (epoch == checkpoint.last_epoch || epoch == checkpoint.read_epoch))
      proved = batch->view.next_offset();
  }
  co_return proved;
}

}  // namespace

asio::awaitable<absl::StatusOr<std::optional<ProducerStamp>>> ReadNextProducer(PartitionReader& reader,
                                                                               TopicPartition partition, Offset end) {
  const absl::StatusOr<Offset> start = co_await reader.StartOf(partition);
  if (!start.ok()) co_return start.status();
  if (*start >= end) co_return std::nullopt;
  constexpr int32_t kHeaderIsEnough = 1;  // a leader sends the first batch whole, however large it is
  CommittedBatches batches(reader, std::move(partition), end + -1, kHeaderIsEnough);
  const absl::StatusOr<const CommittedBatch*> last = co_await batches.Next();
  if (!last.ok()) co_return last.status();
  SLIP_CO_RETURN_IF_ERROR(batches.CheckNoneIsOpenBelow(end));
  if (*last == nullptr || (*last)->view.base_offset() >= end) co_return std::nullopt;
  co_return ProducerAfter((*last)->view);
}

asio::awaitable<absl::StatusOr<bool>> NamesProducerBelow(PartitionReader& reader, TopicPartition partition,
                                                         Offset end) {
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<ProducerStamp> next, co_await ReadNextProducer(reader, partition, end));
  co_return next.has_value() && next->producer_id >= 0;
}

int64_t CountLostBefore(Offset end, const ProducerStamp& next) {
  return next.producer_id < 0 ? 0 : std::max<int64_t>(0, next.base_sequence - end.value);
}

CopiedSince CompareWithCheckpoint(const MirrorCheckpoint& checkpoint, Offset end,
                                  const std::optional<ProducerStamp>& next) {
  const int64_t more = end - checkpoint.next.target;
  if (end <= Offset{0} && more < 0)
    return {SinceCheckpoint::kNoLongerCounts};  // a new topic, or one that lost everything
  if (next && next->producer_id >= 0 && next->producer_id == checkpoint.producer.producer_id) {
    // Also where the ends agree: as many records as a log has lost may have come after them.
    if (next->producer_epoch == checkpoint.producer.producer_epoch) {
      const int64_t sent = SequencesBetween(checkpoint.producer.base_sequence, next->base_sequence, more);
      if (sent > more) return {SinceCheckpoint::kLacksRecords, sent};
    } else if (CountLostBefore(end, *next) > 0) {
      return {SinceCheckpoint::kLacksRecords, 0};
    }
  }
  if (more == 0) return {SinceCheckpoint::kCopied, 0};
  if (!next) return more > 0 ? CopiedSince{SinceCheckpoint::kDeleted, more} : CopiedSince{SinceCheckpoint::kLostEnd};
  if (next->producer_id != checkpoint.producer.producer_id || next->producer_id < 0)
    return {more > 0 ? SinceCheckpoint::kOthersWrote : SinceCheckpoint::kNoLongerCounts};
  if (next->producer_epoch > checkpoint.producer.producer_epoch) return {SinceCheckpoint::kNoLongerCounts};
  if (next->producer_epoch < checkpoint.producer.producer_epoch)
    return {more < 0 ? SinceCheckpoint::kLostEnd : SinceCheckpoint::kJumpNotBegun};
  const int64_t copied = SequencesBetween(checkpoint.producer.base_sequence, next->base_sequence, more);
  if (copied == more)
    return more < 0 ? CopiedSince{SinceCheckpoint::kLostEnd} : CopiedSince{SinceCheckpoint::kCopied, copied};
  return {copied < 0 ? SinceCheckpoint::kNoLongerCounts : SinceCheckpoint::kHasMore, copied};
}

std::optional<OlderPlace> FindOlderPlace(const MirrorCheckpoint& checkpoint, Offset end) {
  OffsetPair later = checkpoint.next;
  for (const OffsetPair& pair : checkpoint.older) {
    if (pair.target <= end) return OlderPlace{pair, later.source - pair.source == later.target - pair.target};
    later = pair;
  }
  return std::nullopt;
}

asio::awaitable<absl::StatusOr<CountedPlace>> CountCopied(PartitionReader& source, TopicPartition partition,
                                                          Offset start, int64_t count) {
  CountedPlace place{.next = start, .last_epoch = {}};
  const absl::StatusOr<Offset> log_start = co_await source.StartOf(partition);
  if (!log_start.ok()) co_return log_start.status();
  int64_t left = count;
  const auto pass = [&](Offset to, bool is_there) {
    const int64_t passed = std::min(left, to - place.next);
    if (!is_there && passed > 0) place.last_epoch = LeaderEpoch{-1};  // one may have begun there
    place.is_exact = place.is_exact && (is_there || passed == 0);
    place.next = place.next + passed;
    left -= passed;
  };
  if (*log_start > start) pass(*log_start, false);
  place.is_expired = !place.is_exact;
  CommittedBatches batches(source, std::move(partition), place.next, FirstBytesToCount(left));
  while (left > 0) {
    const absl::StatusOr<const CommittedBatch*> next = co_await batches.Next();
    if (!next.ok()) co_return next.status();
    if (*next == nullptr) co_return absl::OutOfRangeError(absl::StrCat("the log ends at offset ", place.next.value));
    const RecordBatchView batch = (*next)->view;
    if (batch.base_offset() > place.next) pass(batch.base_offset(), false);
    if (left == 0) break;
    if ((*next)->is_visible)
      pass(batch.next_offset(), batch.record_count() == batch.last_offset_delta() + 1);
    else
      place.next = batch.next_offset();
    place.last_epoch = batch.partition_leader_epoch();
  }
  co_return place;
}

asio::awaitable<absl::StatusOr<bool>> EndsWithCountedRecord(PartitionReader& source, TopicPartition from,
                                                            PartitionReader& target, TopicPartition to,
                                                            OffsetPair noted, Offset target_end) {
  const absl::StatusOr<CountedPlace> place =
      co_await CountCopied(source, from, noted.source, target_end - noted.target);
  if (absl::IsOutOfRange(place.status())) co_return false;
  SLIP_CO_RETURN_IF_ERROR(place.status());
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<LastRecord> here, co_await ReadLastCommitted(source, from, place->next));
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<LastRecord> there, co_await ReadLastCommitted(target, to, target_end));
  co_return CompareContents(there, here) == Sameness::kSame;
}

std::optional<MirrorPosition> PositionFromEnds(const MirrorCheckpoint& checkpoint, const EndsOfBothLogs& ends) {
  if (ends.target_end != checkpoint.next.target || ends.source_end < checkpoint.next.source) return std::nullopt;
  MirrorPosition position = AtCheckpoint(checkpoint);
  if (ends.source_start > checkpoint.next.source) {
    position.has_gap = position.is_jump = true;
    position.gap_start = checkpoint.next.source;
    position.source_next = ends.source_start;
    position.last_epoch = LeaderEpoch{-1};
  }
  return position;
}

namespace {

// A count of the records after the checkpoint that runs beside the questions about the source's end.
struct EarlyCount {
  explicit EarlyCount(asio::io_context& io) : task(io) {}
  TaskGroup task;
  absl::StatusOr<CountedPlace> place;
};

// `next`: as for CompareWithCheckpoint. `early`: nullptr unless that returns kCopied.
asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> FindPositionOfEnd(
    PartitionReader& source, const TopicPartition& from, PartitionReader& target, const TopicPartition& to,
    const MirrorCheckpoint& checkpoint, Offset target_end, std::optional<ProducerStamp> next, EarlyCount* early) {
  MirrorPosition position = AtCheckpoint(checkpoint);
  position.target_end = target_end;
  OffsetPair counted_from = checkpoint.next;
  CopiedSince since = CompareWithCheckpoint(checkpoint, target_end, next);
  switch (since.what) {
    case SinceCheckpoint::kCopied:
    case SinceCheckpoint::kDeleted:
      position.producer.base_sequence = SequenceAfter(checkpoint.producer.base_sequence, since.count);
      break;
    case SinceCheckpoint::kJumpNotBegun: co_return std::nullopt;  // an earlier release may have copied them since
    case SinceCheckpoint::kLostEnd: {
      const std::optional<OlderPlace> older = FindOlderPlace(checkpoint, target_end);
      if (!older) co_return std::nullopt;
      counted_from = older->from;
      since.count = target_end - counted_from.target;
      position.source_next = counted_from.source;
      position.last_epoch = LeaderEpoch{-1};
      position.is_jump = true;
      if (older->is_exact) {
        position.source_next = counted_from.source + since.count;
        since.count = 0;
      }
      break;
    }
    case SinceCheckpoint::kHasMore:  // mostly a batch written twice, by a leader that had forgotten the producer
    case SinceCheckpoint::kOthersWrote: {
      const absl::StatusOr<Writers> since_checkpoint =
          co_await ReadWriters(target, to, checkpoint.next.target, target_end, checkpoint.producer.producer_id);
      if (!since_checkpoint.ok()) co_return since_checkpoint.status();
      position.foreign = since_checkpoint->others_records;
      if (position.foreign > 0) position.question = OpenQuestion::kOthersWrote;
      position.late = since_checkpoint->late;
      position.has_own_behind = since.what == SinceCheckpoint::kHasMore;
      since.count = since_checkpoint->next_own
                        ? std::max<int64_t>(
                              0, SequencesBetween(checkpoint.producer.base_sequence, *since_checkpoint->next_own, 0))
                        : 0;
      position.is_jump = true;
      position.breaks_pairs = true;
      position.doubled = target_end - checkpoint.next.target - since.count - since_checkpoint->others_offsets;
      break;
    }
    case SinceCheckpoint::kLacksRecords:
      position.question = OpenQuestion::kTargetLacksRecords;
      if (next && next->producer_epoch >= checkpoint.producer.producer_epoch) position.producer = *next;
      position.lacking = std::max<int64_t>(1, checkpoint.next.target + since.count - target_end);
      break;
    case SinceCheckpoint::kNoLongerCounts: co_return std::nullopt;
  }
  // Fails while a new leader's high watermark lags: then the records to count may lie above it.
  const absl::StatusOr<Offset> source_end = co_await source.EndOf(from, counted_from.source + since.count);
  if (!source_end.ok()) co_return source_end.status();
  Offset alike_to = counted_from.source;  // if the source has lost records that were copied
  bool tells_epoch_ends = false;
  if (since.count > 0 && checkpoint.last_epoch >= LeaderEpoch{0}) {
    const absl::StatusOr<std::optional<EpochEndOffset>> end = co_await source.EndOfEpoch(from, checkpoint.last_epoch);
    if (!end.ok()) co_return end.status();
    if (*end && (*end)->end_offset < checkpoint.next.source) {
      position.question = OpenQuestion::kSourceLostRecords;
      position.source_next = (*end)->end_offset;
      co_return position;
    }
    tells_epoch_ends = end->has_value();
    if (*end) alike_to = std::clamp((*end)->end_offset, alike_to, std::max(alike_to, *source_end));
  }
  if (since.count > 0 && checkpoint.read_epoch > checkpoint.last_epoch) {
    const absl::StatusOr<std::optional<EpochEndOffset>> end = co_await source.EndOfEpoch(from, checkpoint.read_epoch);
    if (!end.ok()) co_return end.status();
    tells_epoch_ends = end->has_value();
    if (*end && (*end)->leader_epoch == checkpoint.read_epoch)
      alike_to = std::clamp((*end)->end_offset, alike_to, std::max(alike_to, *source_end));
  }
  if (since.count > 0) {
    absl::StatusOr<CountedPlace> place;
    if (early != nullptr) {
      co_await early->task.WaitForAll();
      place = early->place;
    }
    // An early count may have missed records above a high watermark that lagged.
    if (early == nullptr || absl::IsOutOfRange(place.status()))
      place = co_await CountCopied(source, from, counted_from.source, since.count);
    if (absl::IsOutOfRange(place.status())) {
      position.question = OpenQuestion::kSourceLostRecords;
      position.source_next = alike_to;
      co_return position;
    }
    if (!place.ok()) co_return place.status();
    // Retention removes no row for having an equal one later, so there an equal row may be a new record.
    if (!place->is_exact && !place->is_expired && !position.breaks_pairs) {
      const auto matched = co_await MatchCopiedRecords(source, from, target, to, counted_from, target_end);
      if (IsRetriable(matched.status())) co_return matched.status();
      if (matched.ok() && matched->has_value() && (*matched)->next >= place->next) {
        since.count -= (*matched)->count;  // the source has removed the others, or they come again
        place = CountedPlace{(*matched)->next, (*matched)->last_epoch, /*is_exact=*/since.count == 0};
        alike_to = place->next;
      }
    }
    if (!tells_epoch_ends && !place->is_exact) {
      SLIP_CO_ASSIGN_OR_RETURN(alike_to,
                               co_await ReadToEndOfNotedEpochs(source, from, checkpoint, alike_to, place->next));
    }
    position.source_next = place->next;
    position.last_epoch = place->last_epoch;
    position.is_jump = position.is_jump || !place->is_exact;
    position.breaks_pairs = position.breaks_pairs || !place->is_exact;
    position.may_double = !place->is_exact;
    if (position.may_double) position.duplicates_max = since.count;
    // A later election may have replaced copied records. The replacements must not count as copied.
    if (place->next > alike_to && !place->is_exact) {
      // Where the place is not exact, equal records prove nothing. So what the last epoch lacks is copied again.
      const absl::StatusOr<Offset> first = co_await source.StartOf(from);
      if (!first.ok()) co_return first.status();
      const Offset certain = std::max(alike_to, *first);
      if (checkpoint.read_epoch >= LeaderEpoch{0} && certain < place->next) {
        position.source_next = certain;
        position.last_epoch = LeaderEpoch{-1};
      }
    } else if (place->next > alike_to) {
      const absl::StatusOr<bool> is_same = co_await EndAlike(source, from, place->next, target, to, target_end);
      if (!is_same.ok()) co_return is_same.status();
      if (!*is_same) {
        position.question = OpenQuestion::kSourceLostRecords;
        position.source_next = alike_to;
        co_return position;
      }
    }
  }
  const absl::StatusOr<Offset> source_start = co_await source.StartOf(from);
  if (!source_start.ok()) co_return source_start.status();
  // If another producer wrote some of the deleted records, the count would skip as many. So what the source still has
  // is copied again.
  const Offset first_unproven = std::max(checkpoint.next.source, *source_start);
  if (since.what == SinceCheckpoint::kDeleted && first_unproven < position.source_next) {
    position.source_next = first_unproven;
    position.last_epoch = first_unproven == checkpoint.next.source ? checkpoint.last_epoch : LeaderEpoch{-1};
    position.is_jump = position.breaks_pairs = position.may_double = true;
    position.duplicates_max = target_end - checkpoint.next.target;
  }
  if (*source_end < position.source_next && position.question == OpenQuestion::kNone) {
    position.question = OpenQuestion::kSourceLostRecords;
    position.source_next = *source_end;
  }
  if (since.what == SinceCheckpoint::kDeleted && *source_start > checkpoint.next.source) {
    position.has_gap = position.is_jump = true;  // perhaps: neither log has the records that would tell
    position.source_next = *source_start;
    position.last_epoch = LeaderEpoch{-1};
  } else if (*source_start > position.source_next) {
    position.has_gap = position.is_jump = true;
    position.gap_start = std::exchange(position.source_next, *source_start);
    position.last_epoch = LeaderEpoch{-1};
  }
  co_return position;
}

}  // namespace

asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> FindPositionByCheckpoint(PartitionReader& source,
                                                                                        TopicPartition from,
                                                                                        PartitionReader& target,
                                                                                        TopicPartition to,
                                                                                        MirrorCheckpoint checkpoint) {
  const absl::StatusOr<Offset> target_end = co_await target.ReplicatedEndOf(to);
  if (!target_end.ok()) co_return target_end.status();
  std::optional<ProducerStamp> next;
  if (*target_end > Offset{0}) {
    const absl::StatusOr<std::optional<ProducerStamp>> read = co_await ReadNextProducer(target, to, *target_end);
    // Where the ends agree, a mirror resumes even if it may not read the target.
    if (!read.ok() && (*target_end != checkpoint.next.target || IsRetriable(read.status()))) co_return read.status();
    if (read.ok()) next = *read;
  }
  co_return co_await FindPositionOfEnd(source, from, target, to, checkpoint, *target_end, next, /*early=*/nullptr);
}

bool LooksLikeOutdatedCheckpoint(const MirrorCheckpoint& checkpoint, const EndsOfBothLogs& ends) {
  constexpr int64_t kRecordsMax = 1'000;  // they are counted for nothing if others have written them
  const int64_t more = ends.target_end - checkpoint.next.target;
  return checkpoint.producer.producer_id >= 0 && more > 0 && more <= kRecordsMax &&
         ends.source_start <= checkpoint.next.source && ends.source_end - checkpoint.next.source >= more;
}

asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> FindPositionAfterOutdatedCheckpoint(
    asio::io_context& io, PartitionReader& source, TopicPartition from, PartitionReader& target, TopicPartition to,
    MirrorCheckpoint checkpoint, EndsOfBothLogs ends) {
  absl::StatusOr<Offset> end_now;
  absl::StatusOr<std::optional<ProducerStamp>> next;
  const auto ask_end = [&]() -> asio::awaitable<void> { end_now = co_await target.ReplicatedEndOf(to); };
  const auto read_next = [&]() -> asio::awaitable<void> {
    next = co_await ReadNextProducer(target, to, ends.target_end);
  };
  const int64_t more = ends.target_end - checkpoint.next.target;
  EarlyCount early(io);
  const auto count = [&]() -> asio::awaitable<void> {
    early.place = co_await CountCopied(source, from, checkpoint.next.source, more);
  };
  early.task.Spawn(count());
  TaskGroup checks(io);
  checks.Spawn(ask_end());
  checks.Spawn(read_next());
  ProducerStamp expected = checkpoint.producer;
  expected.base_sequence = SequenceAfter(expected.base_sequence, more);
  const absl::StatusOr<std::optional<MirrorPosition>> position =
      co_await FindPositionOfEnd(source, from, target, to, checkpoint, ends.target_end, expected, &early);
  co_await early.task.WaitForAll();
  co_await checks.WaitForAll();
  if (!end_now.ok()) co_return end_now.status();
  if (*end_now != ends.target_end) co_return std::nullopt;
  if (!next.ok()) co_return next.status();
  if (CompareWithCheckpoint(checkpoint, *end_now, *next).what != SinceCheckpoint::kCopied) co_return std::nullopt;
  co_return position;
}

}  // namespace slipstream
