#include "mirror/position/way_back.h"

#include <algorithm>
#include <utility>

#include "fetcher/client/committed_batches.h"
#include "log/status.h"
#include "mirror/position/noted_position.h"

namespace slipstream {
namespace {

// Returns where the records end that this producer has written from `start` on.
asio::awaitable<absl::StatusOr<Offset>> EndOfProducer(PartitionReader& reader, TopicPartition partition, Offset start,
                                                      int64_t producer_id) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset end, co_await reader.EndOf(partition));
  CommittedBatches batches(reader, std::move(partition), start);
  for (Offset at = start; at < end;) {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const next, co_await batches.Next());
    // An open transaction is a client's. Other offsets without a batch have lost theirs to compaction.
    if (next == nullptr) co_return batches.IsOpenBelow(end) ? at : end;
    const RecordBatchView batch = next->view;
    if (batch.producer_id() != producer_id || batch.base_offset() > at) co_return at;
    at = batch.next_offset();
  }
  co_return end;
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

asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> FindWayBack(PartitionReader& source, TopicPartition from,
                                                                           PartitionReader& target, TopicPartition to,
                                                                           PositionNote there) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_start, co_await source.StartOf(from));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset target_start, co_await target.StartOf(to));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset target_end, co_await target.ReplicatedEndOf(to));
  if (target_end < there.next.source) co_return std::nullopt;
  MirrorPosition position{.source_next = source_start, .last_epoch = {}, .target_end = target_end, .producer = {}};
  position.is_jump = true;
  Offset common_end = there.next.source;  // in the target
  if (source_start > there.next.target) {
    position.has_gap = true;  // nobody knows how many of the deleted records were copied from the target
  } else {
    const absl::StatusOr<Offset> copied_to =
        co_await EndOfProducer(source, from, there.next.target, there.producer.producer_id);
    if (!copied_to.ok()) co_return copied_to.status();
    const absl::StatusOr<CountedPlace> place =
        co_await CountCopied(target, to, there.next.source, *copied_to - there.next.target);
    if (absl::IsOutOfRange(place.status())) co_return std::nullopt;
    if (!place.ok()) co_return place.status();
    position.source_next = *copied_to;
    common_end = place->next;
  }
  const Offset rest = std::max(common_end, target_start);  // the target may have deleted some of its own records
  SLIP_CO_ASSIGN_OR_RETURN(const bool has_more, co_await HasRecords(target, to, rest, target_end));
  if (has_more) {
    position.question = OpenQuestion::kAhead;
    position.ahead_from = rest;
  }
  co_return position;
}

}  // namespace slipstream
