#include "mirror/position/same_offsets.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "fetcher/client/committed_batches.h"
#include "fetcher/client/fetched_batches.h"
#include "log/check.h"
#include "log/status.h"
#include "mirror/position/way_back.h"

namespace slipstream {
namespace {

struct BatchPrint {
  Offset base, next;
  uint32_t crc = 0;
  ProducerStamp producer;
  bool is_control = false;
  bool has_lost_records = false;  // to compaction, which changes the CRC
};

enum class Likeness : uint8_t { kSame, kUnclear, kDifferent };

// REQUIRES: the batches share an offset.
Likeness Compare(const BatchPrint& a, const BatchPrint& b) {
  SLIP_CHECK(a.base < b.next && b.base < a.next);
  if (a.base != b.base || a.next != b.next) return Likeness::kDifferent;
  if (a.crc == b.crc) return Likeness::kSame;
  // Each cluster has written its own end of a transaction that was open at a cut-over.
  if (a.is_control && b.is_control) return Likeness::kUnclear;
  if (!a.has_lost_records && !b.has_lost_records) return Likeness::kDifferent;
  if (a.producer.producer_id < 0 && b.producer.producer_id < 0) return Likeness::kUnclear;
  const bool is_same = a.producer.producer_id == b.producer.producer_id &&
                       a.producer.producer_epoch == b.producer.producer_epoch &&
                       a.producer.base_sequence == b.producer.base_sequence;
  return is_same ? Likeness::kSame : Likeness::kDifferent;
}

// The batches of a partition, of which the first one can be looked at several times.
class BatchRow {
 public:
  BatchRow(PartitionReader& reader, TopicPartition partition, Offset start)
      : batches_(reader, std::move(partition), start, kFirstBytes) {}

  // Returns the next batch; nullptr: there is none.
  asio::awaitable<absl::StatusOr<const BatchPrint*>> First() {
    if (first_) co_return &*first_;
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const next, co_await batches_.Next());
    if (next == nullptr) co_return nullptr;
    const RecordBatchView batch = next->view;
    first_ = BatchPrint{batch.base_offset(), batch.next_offset(),
                        batch.crc(),         {batch.producer_id(), batch.producer_epoch(), batch.base_sequence()},
                        batch.is_control(),  WasCleaned(batch)};
    co_return &*first_;
  }
  void Pop() { first_.reset(); }

 private:
  static constexpr int32_t kFirstBytes = 16 << 10;  // mostly the first batch shows that the logs differ here

  CommittedBatches batches_;
  std::optional<BatchPrint> first_;
};

// Returns the end of the last batch from `start` on that both logs have, before the first one that differs; nullopt:
// there is none.
asio::awaitable<absl::StatusOr<std::optional<Offset>>> SameTo(BatchRow source, BatchRow target) {
  std::optional<Offset> same_to;
  for (;;) {
    SLIP_CO_ASSIGN_OR_RETURN(const BatchPrint* const here, co_await source.First());
    SLIP_CO_ASSIGN_OR_RETURN(const BatchPrint* const there, co_await target.First());
    if (here == nullptr || there == nullptr) co_return same_to;
    // One of the logs may have been compacted.
    if (here->next <= there->base) {
      source.Pop();
    } else if (there->next <= here->base) {
      target.Pop();
    } else {
      const Likeness likeness = Compare(*here, *there);
      if (likeness == Likeness::kDifferent) co_return same_to;
      if (likeness == Likeness::kSame) same_to = here->next;
      source.Pop();
      target.Pop();
    }
  }
}

}  // namespace

asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> FindExactCopy(PartitionReader& source,
                                                                             TopicPartition from,
                                                                             PartitionReader& target,
                                                                             TopicPartition to) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_start, co_await source.StartOf(from));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_end, co_await source.EndOf(from));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset target_start, co_await target.StartOf(to));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset target_end, co_await target.ReplicatedEndOf(to));
  const Offset start = std::max(source_start, target_start), end = std::min(source_end, target_end);
  std::optional<Offset> same_to;
  // What only one of them has is mostly short, so look near the end first.
  for (int64_t back = 1; !same_to && start < end; back *= 8) {
    const Offset at = std::max(start, end + -back);
    const absl::StatusOr<std::optional<Offset>> compared =
        co_await SameTo(BatchRow(source, from, at), BatchRow(target, to, at));
    if (!compared.ok()) co_return compared.status();
    same_to = *compared;
    if (at == start) break;
  }
  if (!same_to) co_return std::nullopt;
  MirrorPosition position{.source_next = *same_to, .last_epoch = {}, .target_end = target_end, .producer = {}};
  position.is_jump = true;
  SLIP_CO_ASSIGN_OR_RETURN(const bool has_more, co_await HasRecords(target, to, *same_to, target_end));
  if (has_more) {
    position.question = OpenQuestion::kAhead;
    position.ahead_from = *same_to;
  }
  co_return position;
}

}  // namespace slipstream
