#include "tools/backup/write/tail_changes.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "fetcher/reading/fetched_batches.h"
#include "log/base/trouble.h"
#include "tools/backup/restore_point_order.h"

namespace slipstream {
namespace {

// If the partition has really grown that much, all copies together take a third more than the last one.
constexpr int64_t kGrowthBeforeNewCopy = 4, kFirstCopyBytesMin = 64 << 20;

absl::Status CheckFetchedBatch(const RecordBatchView& batch, Offset end, bool may_begin_earlier, bool has_valid_crc) {
  if (!(has_valid_crc || batch.CrcValid()) || batch.last_offset_delta() < 0 || batch.base_offset() < Offset{0})
    return absl::DataLossError(absl::StrCat("the leader sends a corrupt batch at offset ", end.value));
  if ((may_begin_earlier ? batch.last_offset() : batch.base_offset()) < end)
    return absl::OutOfRangeError(
        absl::StrCat("the leader sent a batch that begins before the expected offset ", end.value));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<AppendedBatches> AppendToTail(PartitionTail& tail, ByteSpan batches, bool has_valid_crcs) {
  AppendedBatches appended;
  const size_t epochs_before = tail.epochs.size();
  std::optional<RecordBatchView> last;
  BatchWalker walker(batches);
  absl::Status checked;
  while (checked.ok() && walker.Next()) {
    const RecordBatchView batch = walker.batch();
    const Offset end = last ? last->next_offset() : tail.end;
    // A log start offset may lie within a batch.
    checked = CheckFetchedBatch(batch, end, /*may_begin_earlier=*/tail.epochs.empty(), has_valid_crcs);
    if (!checked.ok() && last) checked = absl::DataLossError(checked.message());
    if (tail.epochs.empty() || tail.epochs.back().epoch != batch.partition_leader_epoch())
      tail.epochs.push_back({batch.partition_leader_epoch(), batch.base_offset()});
    appended.shows_compaction |= ShowsRemovedRecords(batch, end);
    if (!batch.is_control()) appended.records += static_cast<uint64_t>(std::max(batch.record_count(), 0));
    last = batch;
  }
  checked.Update(CheckFetched(batches, walker));
  if (!checked.ok()) {
    tail.epochs.resize(epochs_before);
    return checked;
  }
  if (!last) return appended;
  appended.bytes = walker.valid_bytes();
  tail.end = last->next_offset();
  tail.last_batch = last->base_offset();
  tail.last_crc = last->crc();
  tail.bytes += static_cast<int64_t>(appended.bytes);
  return appended;
}

bool ContradictsTail(const PartitionTail& tail, const RecordBatchView& batch, bool is_compacted) {
  if (batch.base_offset() == tail.last_batch && batch.crc() == tail.last_crc) return false;
  const bool may_be_cleaned = LacksOffsets(batch, tail.last_batch) || batch.has_delete_horizon();
  return !(is_compacted && may_be_cleaned);
}

std::optional<Offset> FindFork(const PartitionTail& tail, EpochEndOffset diverging) {
  const auto later = std::ranges::upper_bound(tail.epochs, diverging.leader_epoch, {}, &EpochStart::epoch);
  if (later == tail.epochs.begin()) return std::nullopt;
  const Offset fork = std::min(diverging.end_offset, later == tail.epochs.end() ? tail.end : later->start_offset);
  if (fork <= std::max(tail.start, tail.epochs.front().start_offset) || fork >= tail.end) return std::nullopt;
  return fork;
}

absl::Status CheckLastEpochIsHighest(const PartitionTail& tail) {
  const auto highest = std::ranges::max_element(tail.epochs, {}, &EpochStart::epoch);
  if (highest == tail.epochs.end() || highest->epoch == tail.epochs.back().epoch) return absl::OkStatus();
  const EpochStart& last = tail.epochs.back();
  return WithTrouble(
      absl::FailedPreconditionError(absl::StrCat(
          "the source's leader epochs decrease from ", highest->epoch.value, " to ", last.epoch.value, " at offset ",
          last.start_offset.value, ", so its leader cannot confirm the copy; check its log with `slipstream dump`")),
      TroubleKind::kDiverged);
}

bool HasGapAfterTail(const PartitionTail& tail, Offset log_start) {
  // A copy that has not begun starts where the leader's log does.
  return log_start > tail.end && (tail.bytes > 0 || tail.first_copy_bytes >= 0);
}

void ForkTail(PartitionTail& tail, Offset offset, BranchId branch) {
  std::vector<Ancestor>& ancestors = tail.lineage.ancestors;
  ancestors.push_back({tail.lineage.branch, offset});
  const auto holder = std::ranges::find_if(ancestors, [&](const Ancestor& each) { return each.end >= offset; });
  holder->end = offset;
  ancestors.erase(holder + 1, ancestors.end());
  tail.lineage.branch = branch;
  std::erase_if(tail.epochs, [&](const EpochStart& epoch) { return epoch.start_offset >= offset; });
  tail.end = offset;
  tail.last_batch = {};
}

void TrimTail(PartitionTail& tail, Offset start) {
  std::erase_if(tail.lineage.ancestors, [&](const Ancestor& ancestor) { return ancestor.end <= start; });
  const auto later = std::ranges::upper_bound(tail.epochs, start, {}, &EpochStart::start_offset);
  if (later != tail.epochs.begin()) tail.epochs.erase(tail.epochs.begin(), later - 1);
}

bool HasOutgrownFirstCopy(const PartitionTail& tail) {
  return tail.first_copy_bytes >= 0 &&
         tail.bytes > kGrowthBeforeNewCopy * std::max(tail.first_copy_bytes, kFirstCopyBytesMin);
}

bool IsCopyOlderThan(const PartitionTail& tail, std::chrono::milliseconds age, Timestamp now) {
  return tail.first_copy_bytes >= 0 && tail.bytes > 0 &&
         (tail.begun_at < Timestamp{0} || IsInFuture(tail.begun_at, now) ||
          now.value - tail.begun_at.value >= age.count());
}

}  // namespace slipstream
