#include "tools/mirror/position/common_end.h"

#include <algorithm>
#include <array>
#include <deque>
#include <ranges>
#include <utility>

#include "fetcher/client/committed_batches.h"
#include "log/base/status.h"
#include "tools/mirror/position/position_by_checkpoint.h"
#include "tools/mirror/position/repair_header.h"

namespace slipstream {
namespace {

constexpr int64_t kConfirmingRecords = 16;
// The longer row is for a log whose last offsets have only markers and aborted records.
constexpr std::array<int64_t, 2> kConfirmingOffsets = {kConfirmingRecords, 1'000};

// The records of a log in a range of offsets, without the tombstones of repairs.
class RecordRow {
 public:
  RecordRow(const OriginalAndCopy::Log& log, Offset from, Offset to)
      : at_(std::max(from, log.start)),
        to_(to),
        missing_(at_ - from),
        batches_(log.reader, log.partition, at_, kFirstReadBytes) {}

  // Returns the first record, which is valid until Pop; nullptr: there is none.
  asio::awaitable<absl::StatusOr<const LastRecord*>> First() {
    while (records_.empty() && at_ < to_) SLIP_CO_RETURN_IF_ERROR(co_await ReadBatch());
    co_return records_.empty() ? nullptr : &records_.front().record;
  }
  void Pop() { records_.pop_front(); }
  // Returns how many offsets have lost their records before the first one, or before the end, and forgets them.
  int64_t TakeMissing() { return std::exchange(records_.empty() ? missing_ : records_.front().missing_before, 0); }

 private:
  struct Queued {
    LastRecord record;
    int64_t missing_before = 0;
  };

  asio::awaitable<absl::Status> ReadBatch() {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const next, co_await batches_.Next());
    if (next == nullptr) {
      SkipHoleTo(to_);
      co_return absl::OkStatus();
    }
    const RecordBatchView batch = next->view;
    SkipHoleTo(batch.base_offset());
    SLIP_CO_RETURN_IF_ERROR(batches_.VisitRecords([&](const Record& record) {
      if (record.offset >= to_) return;
      SkipHoleTo(record.offset);
      at_ = record.offset + 1;
      if (IsRepairTombstone(record)) return;
      records_.push_back(
          {{record.offset, RecordFingerprint::Of(record), batch.has_log_append_time()}, std::exchange(missing_, 0)});
    }));
    if (next->is_visible) SkipHoleTo(batch.next_offset());
    at_ = std::max(at_, batch.next_offset());
    co_return absl::OkStatus();
  }

  void SkipHoleTo(Offset offset) {
    const Offset end = std::max(at_, std::min(offset, to_));
    missing_ += end - std::exchange(at_, end);
  }

  Offset at_;
  const Offset to_;
  int64_t missing_;
  CommittedBatches batches_;
  std::deque<Queued> records_;
};

asio::awaitable<absl::StatusOr<std::vector<RowRecord>>> ReadRowBefore(const OriginalAndCopy::Log& log, Offset end) {
  std::vector<RowRecord> row;
  for (const int64_t offsets : kConfirmingOffsets) {
    const Offset from = std::max(log.start, end + -offsets);
    for (RecordRow records(log, from, end);; records.Pop()) {
      SLIP_CO_ASSIGN_OR_RETURN(const LastRecord* const record, co_await records.First());
      if (const int64_t missing = records.TakeMissing(); !row.empty()) row.back().missing_after = missing;
      if (record == nullptr) break;
      row.push_back({*record});
    }
    if (!row.empty() || from == log.start) break;
  }
  co_return row;
}

// Looks for the first record of one log among the first `records_max` of the other one.
asio::awaitable<absl::StatusOr<std::optional<OffsetPair>>> FindFirstRecord(const OriginalAndCopy& logs,
                                                                           bool is_of_original, int64_t records_max) {
  const OriginalAndCopy::Log& log = is_of_original ? logs.original : logs.copy;
  const OriginalAndCopy::Log& other = is_of_original ? logs.copy : logs.original;
  RecordRow own(log, log.start, log.end), others(other, other.start, other.end);
  SLIP_CO_ASSIGN_OR_RETURN(const LastRecord* const first, co_await own.First());
  for (int64_t passed = 0; first != nullptr && passed <= records_max; ++passed, others.Pop()) {
    SLIP_CO_ASSIGN_OR_RETURN(const LastRecord* const record, co_await others.First());
    if (record == nullptr) break;
    const auto [here, there] = is_of_original ? std::pair(first, record) : std::pair(record, first);
    if (CompareContents(*there, *here) == Sameness::kSame) co_return OffsetPair{here->offset, there->offset};
  }
  co_return std::nullopt;
}

// If both logs have deleted the records at `from`, returns the pair of the first record that both still have.
asio::awaitable<absl::StatusOr<OffsetPair>> PassExpired(const OriginalAndCopy& logs, OffsetPair from) {
  if (logs.original.start <= from.source || logs.copy.start <= from.target) co_return from;
  SLIP_CO_ASSIGN_OR_RETURN(std::optional<OffsetPair> found,
                           co_await FindFirstRecord(logs, /*is_of_original=*/true, logs.original.start - from.source));
  if (found) co_return *found;
  SLIP_CO_ASSIGN_OR_RETURN(found,
                           co_await FindFirstRecord(logs, /*is_of_original=*/false, logs.copy.start - from.target));
  co_return found.value_or(from);
}

// Returns the offset of the copy at which the checkpoint's producer epoch has begun.
Offset LastJumpOf(const MirrorCheckpoint& checkpoint) {
  return checkpoint.next.target + -std::max(0, checkpoint.producer.base_sequence);
}

}  // namespace

std::vector<ProposedPair> ProposePairs(const MirrorCheckpoint& checkpoint) {
  const Offset last_jump = LastJumpOf(checkpoint);
  std::vector<ProposedPair> pairs = {{checkpoint.next, checkpoint.next.target - last_jump}};
  for (const OffsetPair& pair : checkpoint.older) {
    // The checkpoint does not say where the earlier jumps were.
    const bool has_copy_before =
        pair.target < last_jump && pair != checkpoint.older.back() && pair.target > checkpoint.own_from;
    pairs.push_back({pair, has_copy_before ? 1 : std::max<int64_t>(0, pair.target - last_jump)});
  }
  return pairs;
}

Sameness CompareRowEnds(std::span<const RowRecord> original, std::span<const RowRecord> copy, int64_t copies) {
  Sameness result = Sameness::kUnproved;
  for (const auto& [here, there] : std::views::zip(original | std::views::reverse, copy | std::views::reverse)) {
    if (copies-- == 0 || here.missing_after > 0 || there.missing_after > 0) break;
    result = CompareContents(there.record, here.record);
    if (result == Sameness::kDifferent) break;
  }
  return result;
}

asio::awaitable<absl::StatusOr<Sameness>> ConfirmPair(const OriginalAndCopy& logs, ProposedPair proposed) {
  const auto [in_original, in_copy] = proposed.pair;
  if (logs.original.end < in_original || logs.copy.end < in_copy) co_return Sameness::kDifferent;
  if (proposed.copies == 0) co_return Sameness::kUnproved;

  SLIP_CO_ASSIGN_OR_RETURN(const auto original, co_await ReadRowBefore(logs.original, in_original));
  SLIP_CO_ASSIGN_OR_RETURN(const auto copy, co_await ReadRowBefore(logs.copy, in_copy));
  co_return CompareRowEnds(original, copy, std::min(proposed.copies, kConfirmingRecords));
}

asio::awaitable<absl::StatusOr<std::optional<OffsetPair>>> FindConfirmedPair(const OriginalAndCopy& logs,
                                                                             const MirrorCheckpoint& checkpoint) {
  const Offset last_jump = LastJumpOf(checkpoint);
  for (const ProposedPair& proposed : ProposePairs(checkpoint)) {
    SLIP_CO_ASSIGN_OR_RETURN(const Sameness sameness, co_await ConfirmPair(logs, proposed));
    if (sameness == Sameness::kDifferent) continue;

    // Without records to compare, another producer's batch still shows that the copy has lost its end.
    if (sameness == Sameness::kUnproved && proposed.pair.target > last_jump) {
      SLIP_CO_ASSIGN_OR_RETURN(const std::optional<ProducerStamp> writer,
                               co_await ReadNextProducer(logs.copy.reader, logs.copy.partition, proposed.pair.target));
      if (writer && writer->producer_id != checkpoint.producer.producer_id) continue;
    }
    co_return proposed.pair;
  }
  co_return std::nullopt;
}

// Records are copied in order, so an equal record proves that all before it were copied too.
asio::awaitable<absl::StatusOr<OffsetPair>> CompareForward(const OriginalAndCopy& logs, OffsetPair from) {
  SLIP_CO_ASSIGN_OR_RETURN(from, co_await PassExpired(logs, from));
  RecordRow original(logs.original, from.source, logs.original.end), copy(logs.copy, from.target, logs.copy.end);
  OffsetPair common = from;
  int64_t removed_in_original = 0, removed_in_copy = 0;  // since `common`
  for (;;) {
    SLIP_CO_ASSIGN_OR_RETURN(const LastRecord* const here, co_await original.First());
    SLIP_CO_ASSIGN_OR_RETURN(const LastRecord* const there, co_await copy.First());
    if (here == nullptr || there == nullptr) co_return common;
    removed_in_original += original.TakeMissing();
    removed_in_copy += copy.TakeMissing();

    // Of two records that differ, the older one is the one that the other log may have removed.
    const bool may_skip_here =
        removed_in_copy > 0 && (removed_in_original == 0 || here->print.timestamp <= there->print.timestamp);
    if (CompareContents(*there, *here) == Sameness::kSame) {
      common = {here->offset + 1, there->offset + 1};
      removed_in_original = removed_in_copy = 0;
      original.Pop();
      copy.Pop();
    } else if (may_skip_here) {
      --removed_in_copy;
      original.Pop();
    } else if (removed_in_original > 0) {
      --removed_in_original;
      copy.Pop();
    } else {
      co_return common;
    }
  }
}

}  // namespace slipstream
