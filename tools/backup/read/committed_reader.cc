#include "tools/backup/read/committed_reader.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

// Most transactions end within this many bytes of the next objects. For the others a partition is read ahead by itself.
constexpr uint64_t kOutcomeWindowBytes = 24 << 20, kOutcomeDownloadBytes = 8 << 20;
constexpr size_t kOutcomeRangesAtOnce = 64;

struct TrimmedBatches {
  ByteSpan bytes;
  Offset next;
  bool has_transactions = false;
};

// Returns the batches of a range that have offsets from `from` on.
absl::StatusOr<TrimmedBatches> TrimBatches(const RangeReader::Read& read, Offset from) {
  TrimmedBatches trimmed{.bytes = {}, .next = from};
  size_t first = 0, end = 0;
  BatchWalker walker(read.bytes);
  while (walker.Next() && walker.batch().base_offset() < read.range.end) {
    end = walker.valid_bytes();
    if (walker.batch().next_offset() <= from) {
      first = end;
      continue;
    }
    trimmed.next = walker.batch().next_offset();
    trimmed.has_transactions |= walker.batch().is_transactional();
  }
  SLIP_RETURN_IF_ERROR(walker.status());
  trimmed.bytes = ByteSpan(read.bytes).subspan(first, end - first);
  return trimmed;
}

}  // namespace

CommittedReader::Partition& CommittedReader::Of(const TopicPartition& name) {
  if (const auto known = partitions_.find(name); known != partitions_.end()) return known->second;
  const auto& [planned_name, planned] = *plan_.partitions.find(name);
  return partitions_.emplace(name, Partition{planned, TransactionOutcomes(plan_, planned_name, ledger_)}).first->second;
}

absl::Status CommittedReader::Read(std::span<WantedRecords> wanted, size_t bytes_max,
                                   std::chrono::milliseconds wait_max) {
  delivered_.clear();
  bool has_moved = false;
  for (WantedRecords& each : wanted) {
    each = {.partition = std::move(each.partition), .from = each.from, .next = each.from};
    Partition& partition = Of(each.partition);
    partition.wanted = &each;
    if (!partition.damage.ok() || std::exchange(partition.next, each.from) == each.from) continue;
    has_moved = true;
    partition.next_range = partition.planned.ranges.From(each.from).range().number;
  }
  if (has_moved) BeginDownloads();
  absl::Status collected = Collect(bytes_max, wait_max);
  for (WantedRecords& each : wanted) {
    Partition& partition = Of(each.partition);
    partition.wanted = nullptr;
    each.damage = partition.damage;
    each.end = partition.planned.mark.end;
    each.is_at_end = each.damage.ok() && partition.next_range == partition.planned.ranges.size();
    if (each.batches.empty()) continue;
    const Offset first = RecordBatchView(each.batches.front()).base_offset();
    each.aborted = partition.outcomes.AbortedWithin(first, each.next);
    each.unended = partition.outcomes.UnendedWithin(first, each.next);
  }
  if (collected.ok()) return collected;
  for (auto& [name, partition] : partitions_) partition.next = Offset{-1};
  ranges_.reset();
  ahead_.clear();
  ahead_bytes_ = 0;
  return collected;
}

void CommittedReader::BeginDownloads() {
  std::vector<RangeList::Cursor> ranges;
  for (auto& [name, partition] : partitions_) {
    if (partition.wanted != nullptr && partition.damage.ok())
      ranges.push_back(partition.planned.ranges.From(partition.next_range));
    else
      partition.next = Offset{-1};
  }
  ahead_.clear();
  ahead_bytes_ = 0;
  ranges_.emplace(downloads_, std::move(ranges));
}

absl::Status CommittedReader::Collect(size_t bytes_max, std::chrono::milliseconds wait_max) {
  const auto end_at = std::chrono::steady_clock::now() + wait_max;
  for (uint64_t bytes = 0; bytes == 0 || (bytes < bytes_max && std::chrono::steady_clock::now() < end_at);) {
    if (ahead_.empty()) {
      SLIP_ASSIGN_OR_RETURN(const bool has_more, DownloadNext());
      if (!has_more) break;
    }
    const RangeReader::Read& read = ahead_.front();
    Partition& partition = Of(*read.range.partition);
    if (partition.wanted == nullptr || partition.next < Offset{0} || !partition.damage.ok()) {
      partition.next = Offset{-1};
      ranges_->LeaveOut(read.range);  // another reader may have the partition now
    } else {
      // The markers in a hole are not delivered. So a reader must learn again which transactions are aborted.
      const bool is_hole = !read.damage.ok() || FollowsGap(read.range, partition.planned.mark, partition.next);
      if (is_hole && !partition.wanted->batches.empty()) break;
      absl::Status delivered = Deliver(read, partition);
      if (!delivered.ok() && !absl::IsDataLoss(delivered)) return delivered;
      partition.damage.Update(delivered);
      bytes += read.memory_bytes;
    }
    ahead_bytes_ -= read.memory_bytes;
    ahead_.pop_front();
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> CommittedReader::DownloadNext() {
  if (!ranges_) return false;
  SLIP_ASSIGN_OR_RETURN(std::optional<RangeReader::Read> read, ranges_->Next());
  if (!read) return false;
  Partition& partition = Of(*read->range.partition);
  // Damage counts only when its range is needed, which then meets it again.
  if (read->range.number == partition.outcomes.taken()) TakeOutcomes(*read, partition).IgnoreError();
  ahead_bytes_ += read->memory_bytes;
  ahead_.push_back(*std::move(read));
  return true;
}

absl::Status CommittedReader::TakeOutcomes(const RangeReader::Read& read, Partition& partition) const {
  return read.damage.ok() || plan_.on_damage ? partition.outcomes.Take(read) : read.damage;
}

absl::Status CommittedReader::Deliver(const RangeReader::Read& read, Partition& partition) {
  if (!plan_.on_damage) SLIP_RETURN_IF_ERROR(read.damage);
  SLIP_ASSIGN_OR_RETURN(const TrimmedBatches trimmed, TrimBatches(read, partition.next));
  if (trimmed.has_transactions) SLIP_RETURN_IF_ERROR(FindOutcomes(read.range, partition));
  ++partition.next_range;
  if (!read.damage.ok()) partition.wanted->lost.push_back({read.range.from, read.range.end});
  if (trimmed.bytes.empty()) return absl::OkStatus();
  partition.wanted->next = partition.next = trimmed.next;
  partition.wanted->batches.push_back(trimmed.bytes);
  if (delivered_.empty() || delivered_.back() != read.memory) delivered_.push_back(read.memory);
  return absl::OkStatus();
}

absl::Status CommittedReader::FindOutcomes(const PlannedRange& range, Partition& partition) {
  TransactionOutcomes& outcomes = partition.outcomes;
  bool has_more = outcomes.taken() > partition.next_range;  // else earlier ranges were skipped, whose markers count too
  const uint64_t window_bytes = kOutcomeWindowBytes / std::max<size_t>(downloads_->readers(), 1);
  while (has_more && !outcomes.KnowsAllBelow(range.end) && ahead_bytes_ < window_bytes) {
    SLIP_ASSIGN_OR_RETURN(has_more, DownloadNext());
  }
  while (!outcomes.KnowsAllBelow(range.end)) {
    const RangeList::Cursor some = partition.planned.ranges.From(outcomes.taken(), kOutcomeRangesAtOnce);
    if (some.at_end()) return absl::DataLossError("a transaction has no marker");
    RangeReader alone(downloads_->store(), plan_, {some}, kOutcomeDownloadBytes);
    while (!outcomes.KnowsAllBelow(range.end)) {
      SLIP_ASSIGN_OR_RETURN(const std::optional<RangeReader::Read> read, alone.Next());
      if (!read) break;
      const absl::Status taken = TakeOutcomes(*read, partition);
      if (!taken.ok())
        return Annotate(taken, absl::StrCat("the outcome of a transaction may lie in offsets ", read->range.from.value,
                                            " to ", read->range.end.value - 1));
    }
  }
  return absl::OkStatus();
}

}  // namespace slipstream
