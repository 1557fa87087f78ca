#include "tools/mirror/position/failback_position.h"

#include <algorithm>
#include <utility>

#include "fetcher/client/committed_batches.h"
#include "log/base/status.h"
#include "tools/mirror/position/common_end.h"
#include "tools/mirror/position/position_by_checkpoint.h"
#include "tools/mirror/position/record_stretch.h"
#include "tools/mirror/position/repair_header.h"

namespace slipstream {
namespace {

struct WrittenByMirror {
  Offset end;
  int64_t tombstones = 0;  // of a repair that was killed, which are no copies
};

// Returns what the mirror has written after its checkpoint.
asio::awaitable<absl::StatusOr<WrittenByMirror>> ReadAfterCheckpoint(PartitionReader& reader, TopicPartition partition,
                                                                     Offset start, ProducerStamp producer) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset end, co_await reader.EndOf(partition));
  CommittedBatches batches(reader, std::move(partition), start);
  WrittenByMirror written{start};
  while (written.end < end) {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const next, co_await batches.Next());
    if (next == nullptr) break;
    const RecordBatchView batch = next->view;
    if (batch.producer_id() != producer.producer_id || batch.base_offset() > written.end) break;
    if (batch.producer_epoch() != producer.producer_epoch) {
      bool is_repair = batch.record_count() == 0;  // in doubt, more records of the old source count as never copied
      SLIP_CO_RETURN_IF_ERROR(
          batches.VisitRecords([&](const Record& record) { is_repair = IsRepairTombstone(record); }));
      if (is_repair) written.tombstones += batch.next_offset() - written.end;
    }
    written.end = batch.next_offset();
  }
  co_return written;
}

struct CopiedWithLate {
  int64_t records = 0;  // since the checkpoint; 0: none of them is late
  Offset end = {};      // of the last late batch
};

// Returns what the mirror has copied after its checkpoint, if it wrote some of it after `start`, where other producers'
// records begin. Such batches were on their way at the failover, so the search ends long before a large log does.
asio::awaitable<absl::StatusOr<CopiedWithLate>> CountWithLate(PartitionReader& reader, TopicPartition partition,
                                                              Offset start, ProducerStamp noted) {
  constexpr size_t kBytesBeforeLateMax = 64 << 20;
  CommittedBatches batches(reader, std::move(partition), start, kFirstReadBytes);
  CopiedWithLate copied;
  for (size_t others_bytes = 0; others_bytes < kBytesBeforeLateMax;) {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const next, co_await batches.Next());
    if (next == nullptr) break;
    const ProducerStamp after = ProducerAfter(next->view);
    others_bytes += next->view.bytes().size();
    if (after.producer_id != noted.producer_id || after.producer_epoch != noted.producer_epoch) continue;
    // Sequences also count the batches that compaction has removed.
    copied = {SequenceAfter(after.base_sequence, -int64_t{noted.base_sequence}), next->view.next_offset()};
    others_bytes = 0;
  }
  co_return copied;
}

// Lets the failback leave out the records that the source has got late, unless the target has lost some of them.
// Returns the target's offset after them, or `common_end`.
asio::awaitable<absl::StatusOr<Offset>> PassLateRecords(PartitionReader& source, TopicPartition from,
                                                        PartitionReader& target, TopicPartition to, Offset common_end,
                                                        MirrorCheckpoint there, MirrorPosition& position) {
  CopiedWithLate copied;
  if (!position.has_gap) {
    SLIP_CO_ASSIGN_OR_RETURN(copied, co_await CountWithLate(source, from, position.source_next, there.producer));
  }
  Offset after_late = common_end;
  if (copied.records > 0) {
    const absl::StatusOr<CountedPlace> place = co_await CountCopied(target, to, there.next.source, copied.records);
    if (absl::IsOutOfRange(place.status())) co_return common_end;
    if (!place.ok()) co_return place.status();
    after_late = std::max(common_end, place->next);
    position.returning = {.source_from = position.source_next, .source_to = copied.end, .copy = common_end};
  }
  position.returning_producer_id = there.producer.producer_id;
  co_return after_late;
}

// Returns true if the mirror has written the log's first batch, and all between the checkpoint and it.
asio::awaitable<absl::StatusOr<bool>> ContinuesCheckpoint(const OriginalAndCopy::Log& copy,
                                                          const MirrorCheckpoint& checkpoint) {
  CommittedBatches batches(copy.reader, copy.partition, copy.start, kFirstReadBytes);
  SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const first, co_await batches.Next());
  if (first == nullptr) co_return false;
  const ProducerStamp after = ProducerAfter(first->view), noted = checkpoint.producer;
  if (after.producer_id != noted.producer_id || after.producer_epoch != noted.producer_epoch) co_return false;
  const int64_t offsets = first->view.next_offset() - checkpoint.next.target;
  co_return after.base_sequence == SequenceAfter(noted.base_sequence, offsets);
}

// Returns the pair after the records that the mirror has written since its checkpoint; nullopt: the original does not
// confirm it, since it has lost some of them.
asio::awaitable<absl::StatusOr<std::optional<OffsetPair>>> FollowOwnBatches(const OriginalAndCopy& logs,
                                                                            const MirrorCheckpoint& checkpoint) {
  const OffsetPair from = checkpoint.next;
  const Offset first = std::max(from.target, logs.copy.start);
  if (first > from.target) {
    // Only a sequence tells how many of the deleted records were copies.
    SLIP_CO_ASSIGN_OR_RETURN(const bool is_own, co_await ContinuesCheckpoint(logs.copy, checkpoint));
    if (!is_own) co_return from;
  }
  SLIP_CO_ASSIGN_OR_RETURN(
      const WrittenByMirror written,
      co_await ReadAfterCheckpoint(logs.copy.reader, logs.copy.partition, first, checkpoint.producer));
  const int64_t copies = written.end - from.target - written.tombstones;
  const absl::StatusOr<CountedPlace> place =
      co_await CountCopied(logs.original.reader, logs.original.partition, from.source, copies);
  if (absl::IsOutOfRange(place.status())) co_return std::nullopt;
  SLIP_CO_RETURN_IF_ERROR(place.status());

  // A count over holes may end too early, so its last records prove nothing.
  if (!place->is_exact) {
    SLIP_CO_ASSIGN_OR_RETURN(const OffsetPair compared, co_await CompareForward(logs, from));
    if (compared.target == written.end) co_return compared;
    if (place->is_expired) {  // the records that were counted after those offsets must be in the copy
      const Offset unmatched = std::max(compared.source, logs.original.start);
      SLIP_CO_ASSIGN_OR_RETURN(const bool has_others, co_await HasRecords(logs.original.reader, logs.original.partition,
                                                                          unmatched, place->next));
      if (has_others) co_return std::nullopt;
    }
  }
  const ProposedPair proposed{{place->next, written.end}, place->is_exact ? copies : 0};
  SLIP_CO_ASSIGN_OR_RETURN(const Sameness sameness, co_await ConfirmPair(logs, proposed));
  co_return sameness == Sameness::kDifferent ? std::nullopt : std::optional(proposed.pair);
}

// Returns `offset`, or the end of the last leader epoch that the mirror has read, if that comes first.
asio::awaitable<absl::StatusOr<Offset>> LimitByEpoch(const OriginalAndCopy::Log& original, Offset offset,
                                                     const MirrorCheckpoint& checkpoint) {
  const LeaderEpoch epoch = std::max(checkpoint.last_epoch, checkpoint.read_epoch);
  if (epoch < LeaderEpoch{0}) co_return offset;
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<EpochEndOffset> end,
                           co_await original.reader.EndOfEpoch(original.partition, epoch));
  co_return end && end->end_offset >= Offset{0} ? std::min(offset, end->end_offset) : offset;
}

}  // namespace

asio::awaitable<absl::StatusOr<bool>> HasRecords(PartitionReader& reader, TopicPartition partition, Offset start,
                                                 Offset end) {
  CommittedBatches batches(reader, std::move(partition), start);
  for (Offset at = start; at < end;) {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const next, co_await batches.Next());
    if (next == nullptr) {
      const absl::Status none_is_open = batches.CheckNoneIsOpenBelow(end);
      if (!none_is_open.ok()) co_return none_is_open;
      break;
    }
    if (next->view.base_offset() >= end) break;  // it came since
    if (next->is_visible && next->view.record_count() > 0) co_return true;
    at = next->view.next_offset();
  }
  co_return false;
}

asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> FindFailbackPosition(
    PartitionReader& source, TopicPartition from, PartitionReader& target, TopicPartition to, MirrorCheckpoint there) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_start, co_await source.StartOf(from));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset target_start, co_await target.StartOf(to));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset target_end, co_await target.ReplicatedEndOf(to));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_end, co_await source.ReplicatedEndOf(from));
  const OriginalAndCopy logs{{target, to, target_start, target_end}, {source, from, source_start, source_end}};
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<OffsetPair> confirmed, co_await FindConfirmedPair(logs, there));
  if (!confirmed) co_return std::nullopt;

  std::optional<OffsetPair> common;
  if (*confirmed == there.next && there.producer.producer_id >= 0) {
    SLIP_CO_ASSIGN_OR_RETURN(common, co_await FollowOwnBatches(logs, there));
  }
  const bool are_logs_whole = common.has_value();
  if (!common) {
    SLIP_CO_ASSIGN_OR_RETURN(common, co_await CompareForward(logs, *confirmed));
  }

  // If the copy has deleted all common records, only a leader epoch shows that the original has lost some.
  if (source_start >= common->target && common->source > Offset{0}) {
    SLIP_CO_ASSIGN_OR_RETURN(common->source, co_await LimitByEpoch(logs.original, common->source, there));
  }

  MirrorPosition position{.source_next = std::max(common->target, source_start),
                          .last_epoch = {},
                          .target_end = target_end,
                          .producer = {}};
  position.is_jump = true;
  position.has_gap = source_start > common->target;
  Offset common_end = common->source;  // in the target
  // The mirror may have written some of the target's further records after those of producers that had moved. If the
  // target has lost its end, it needs all that the mirror has written.
  if (common_end < target_end && are_logs_whole) {
    SLIP_CO_ASSIGN_OR_RETURN(common_end,
                             co_await PassLateRecords(source, from, target, to, common_end, there, position));
  }
  const Offset rest = std::max(common_end, target_start);
  position.failback = {there.producer.producer_id, there.next.target, common_end, rest};
  SLIP_CO_ASSIGN_OR_RETURN(const bool has_more, co_await HasRecords(target, to, rest, target_end));
  if (has_more || position.has_expired()) {
    position.question = OpenQuestion::kAhead;
    position.ahead_from = has_more ? rest : target_end;
  }
  co_return position;
}

}  // namespace slipstream
