// PartitionLog: the steps of compaction that run on the log's thread (log/compaction/compaction.h).
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/compaction/cleanable_range.h"
#include "log/compaction/compaction.h"
#include "log/compaction/segment_swap.h"
#include "log/io/disk_call.h"
#include "log/partition_log.h"
#include "log/producer_snapshot.h"
#include "log/segment/segment.h"

namespace slipstream {
namespace {

ActiveProducers ActiveOf(const ProducerStateTable& producers) {
  ActiveProducers active;
  for (const auto& [producer_id, state] : producers.producers()) {
    ActiveProducer& producer = active[producer_id];
    producer.epoch = state.epoch;
    if (const std::optional<ProducerBatch> last = state.last_batch()) producer.last_data_offset = last->last_offset;
  }
  return active;
}

bool HasEndedTransactions(const ProducerStateTable& producers) {
  return std::ranges::any_of(producers.producers(),
                             [](const auto& each) { return each.second.coordinator_epoch >= 0; });
}

// Returns true if the log's records are the problem, not the disk or a temporary shortage.
bool IsOfContent(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsUnimplemented(status) || absl::IsFailedPrecondition(status);
}

}  // namespace

absl::StatusOr<size_t> PartitionLog::SegmentsToCompact(Offset first_dirty, Timestamp now) {
  std::vector<SealedSegment> sealed;
  const Offset stable = std::min(last_stable_offset(), recovery_point_);
  const bool by_age = config_.min_compaction_lag.count() > 0 ||
                      config_.max_compaction_lag.count() < std::numeric_limits<int64_t>::max();
  // Finding out how old a segment is means opening its files. So this skips segments above the stable offset, and
  // remembers the others.
  const absl::btree_map<Offset, SegmentTimes> known = std::exchange(dirty_times_, {});
  for (size_t i = 0; i + 1 < segments_.size() && SegmentEnd(i) <= stable; ++i) {
    Segment& segment = *segments_[i];
    if (segment.damage() != nullptr) break;
    SealedSegment& summary =
        sealed.emplace_back(SealedSegment{segment.base_offset(), SegmentEnd(i), segment.size_bytes(), {}, {}});
    if (!by_age || summary.end_offset <= first_dirty) continue;
    const auto found = known.find(summary.base_offset);
    absl::StatusOr<SegmentTimes> times = found == known.end() ? TimesOf(segment) : found->second;
    SLIP_RETURN_IF_ERROR(times.status());
    dirty_times_[summary.base_offset] = *times;
    summary.first_timestamp = times->first;
    summary.largest_timestamp = times->largest;
  }
  const CleanableRange range =
      FindCleanableRange(sealed, first_dirty, stable, {now, config_.min_compaction_lag, config_.max_compaction_lag});
  return range.WorthCleaning(config_.min_cleanable_dirty_ratio) ? range.segments : 0;
}

absl::StatusOr<PartitionLog::SegmentTimes> PartitionLog::TimesOf(Segment& segment) {
  KeepOpen(segment);
  SegmentTimes times;
  SLIP_ASSIGN_OR_RETURN(times.largest, LargestTimestamp(segment));
  SLIP_ASSIGN_OR_RETURN(const std::optional<BatchPlace> first, segment.Find(segment.base_offset()));
  if (first) times.first = first->max_timestamp;
  return times;
}

// Returns the aborted transactions that began below `end`. All transactions there have ended.
absl::StatusOr<std::vector<AbortedTransactionEntry>> PartitionLog::AbortedBelow(Offset end) {
  std::vector<AbortedTransactionEntry> aborted;
  for (const std::unique_ptr<Segment>& segment : segments_) {
    SLIP_ASSIGN_OR_RETURN(const std::vector<AbortedTransactionEntry> entries, segment->AbortedTransactions());
    for (const AbortedTransactionEntry& entry : entries) {
      if (entry.first_offset < end) aborted.push_back(entry);
      if (entry.last_stable_offset >= end) return aborted;
    }
  }
  return aborted;
}

absl::StatusOr<std::optional<CompactionPlan>> PartitionLog::PlanCompaction(Timestamp now) {
  if (!config_.MayCompact() || compaction_paused_ || !uncleanable_.ok() || !Usable().ok()) return std::nullopt;

  // A snapshot does not list the transactions whose marker is not replicated yet. After a start from one, the last
  // stable offset may have passed their records, which must not replace older values while the marker can still be
  // truncated.
  const bool has_uncommitted_snapshot = !snapshots_.empty() && snapshots_.back() > high_watermark_;
  if (has_uncommitted_snapshot && HasEndedTransactions(producers_)) return std::nullopt;

  const Offset first_dirty = FirstDirtyOffset(first_dirty_offset_, local_log_start_offset(), log_end_offset_);
  SLIP_ASSIGN_OR_RETURN(const size_t count, SegmentsToCompact(first_dirty, now));
  if (count == 0) return std::nullopt;
  // A round would hide a hole inside a segment. And a lost segment may have aborted records before it.
  for (size_t i = 0; is_replica_ && IsClosed(i); ++i) {
    if (!segments_[i]->state().is_end_checked && CurrentDiskWait() != DiskWait::kIsRefused) KeepOpen(*segments_[i]);
    SLIP_RETURN_IF_ERROR(CheckEndOf(i));
    if (HasDoubt(i)) return std::nullopt;
  }

  CompactionPlan plan;
  plan.io = &io_;
  plan.directory = directory_;
  plan.config = config_;
  plan.first_dirty_offset = first_dirty;
  plan.log_start_offset = log_start_offset_;
  plan.now = now;
  plan.truncations = truncations_.value();
  plan.producers = ActiveOf(producers_);
  if (is_replica_) plan.epochs = epochs_->entries();
  for (size_t i = 0; i < count; ++i)
    plan.sources.push_back({segments_[i]->base_offset(), SegmentEnd(i), segments_[i]->size_bytes()});
  SLIP_ASSIGN_OR_RETURN(plan.aborted, AbortedBelow(plan.sources.back().end_offset));
  return plan;
}

// Returns true if the log has changed since the last step read its files.
bool PartitionLog::Overtaken(const Compaction& compaction) const {
  if (compaction.plan().truncations != truncations_.value()) return true;
  std::span<const CompactionPlan::Source> sources = compaction.cleaned().sources;
  if (sources.empty()) sources = compaction.plan().sources;  // the step has only read keys
  const size_t first = FloorSegment(sources.front().base_offset);
  if (first + sources.size() >= segments_.size()) return true;
  for (size_t i = 0; i < sources.size(); ++i) {
    const Segment& segment = *segments_[first + i];
    if (DamageOf(first + i)) return true;
    if (segment.base_offset() != sources[i].base_offset || segment.size_bytes() != sources[i].bytes) return true;
  }
  return false;
}

absl::StatusOr<bool> PartitionLog::TakeCompacted(Compaction& compaction, const absl::StatusOr<bool>& cleaned) {
  const absl::Status usable = Usable();
  // Checked first: if the log was truncated, errors that the round met mean nothing. At the end of the round all
  // segments are swapped in, so only a truncation matters.
  const bool at_end = cleaned.ok() && !*cleaned;
  const bool overtaken = at_end ? compaction.plan().truncations != truncations_.value() : Overtaken(compaction);
  const bool paused = compaction_paused_ && !at_end;
  if (!usable.ok() || overtaken || paused) {
    AbandonCompaction(compaction);
    SLIP_RETURN_IF_ERROR(usable);
    return absl::AbortedError(absl::StrCat(
        partition_.ToString(), paused ? ": compaction is paused" : ": the log was truncated during compaction"));
  }
  if (!cleaned.ok()) {
    absl::Status why = Annotate(cleaned.status(), absl::StrCat(partition_.ToString(), ": cannot compact"));
    if (absl::IsDataLoss(why)) why = WithTrouble(why, TroubleKind::kDamagedRecords);
    if (IsOfContent(why)) uncleanable_ = why;
    if (absl::IsDataLoss(why))
      for (const CompactionPlan::Source& source : compaction.plan().sources)
        Suspect(*segments_[FloorSegment(source.base_offset)]);
    if (IsDiskFailure(why)) health_->TakeOffline(why);
    return why;
  }
  if (!*cleaned) {
    first_dirty_offset_ = compaction.end_offset();
    return false;
  }
  const absl::Status swapped = SwapIn(compaction);
  // A full disk, or no free descriptor: the log is as it was, and a later round does the work again.
  if (absl::IsResourceExhausted(swapped)) {
    compaction.Discard();
    return Annotate(swapped, absl::StrCat(partition_.ToString(), ": cannot swap in the compacted segments"));
  }
  // After half a swap it is unknown which segments exist.
  SLIP_RETURN_IF_ERROR(FailUnlessOk(swapped, "cannot swap in the compacted segments"));
  compaction.Release();
  return true;
}

void PartitionLog::AbandonCompaction(Compaction& compaction) { RemoveLater(compaction.MarkDeleted()); }

absl::Status PartitionLog::SwapIn(const Compaction& compaction) {
  FinishNamingSnapshot().IgnoreError();  // the swap removes snapshots; the flush reports an error

  // A snapshot in the compacted part may show a transaction as open whose marker compaction removes. A start from it
  // would keep the transaction open for ever, and consumers would wait behind it. Newer snapshots, the useful ones,
  // have no such transaction. The last group may reach beyond the round's end, and loses markers too. Kafka removes
  // only the snapshots of segments that it merges into others.
  SLIP_RETURN_IF_ERROR(
      RemoveSnapshotsBelow(std::max(compaction.end_offset(), compaction.cleaned().sources.back().end_offset)));

  // Saved first, so that no crash hides a removal from a reader that has not come so far.
  if (compaction.plan().tombstone_bound && compaction.removed_below() > Offset{0}) {
    tombstone_file_.NoteRemoval(compaction.removed_below());
    if (!tombstone_file_.is_removal_saved())
      SLIP_RETURN_IF_ERROR(CallDisk([&] { return tombstone_file_.Write(io_, directory_, std::nullopt); }));
  }

  std::vector<Offset> replaced;
  for (const CompactionPlan::Source& source : compaction.cleaned().sources) replaced.push_back(source.base_offset);
  return SwapIn(compaction.cleaned().segments->base_offsets(), replaced);
}

absl::Status PartitionLog::SwapIn(const std::vector<Offset>& cleaned, const std::vector<Offset>& replaced) {
  SLIP_RETURN_IF_ERROR(ForgetJournalEntries());

  // Opened before anything is renamed, so that a lack of descriptors cannot interrupt the swap.
  std::vector<std::unique_ptr<Segment>> fresh;
  for (const Offset base : cleaned) {
    SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Segment> segment, Segment::OpenCleaned(io_, directory_, base, config_));
    fresh.push_back(std::move(segment));
  }
  // A twin may find other files under these names, even if the swap is then undone.
  for (const Offset base : replaced) segments_[FloorSegment(base)]->OutdateTwins();
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::filesystem::path> marked,
                        CallDisk([&] { return SwapSegments(io_, directory_, cleaned, replaced); }));
  dirty_times_.clear();
  abort_free_.Clear();
  RemoveLater(marked);
  for (const std::unique_ptr<Segment>& segment : fresh) segment->SwappedIn();
  const auto first = segments_.begin() + static_cast<ptrdiff_t>(FloorSegment(replaced.front()));
  const auto last = first + static_cast<ptrdiff_t>(replaced.size());
  if (std::any_of(first, last, [&](const auto& segment) { return segment.get() == open_segment_; }))
    open_segment_ = nullptr;
  segments_.insert(segments_.erase(first, last), std::make_move_iterator(fresh.begin()),
                   std::make_move_iterator(fresh.end()));
  if (!notes_.empty()) UpdateDamage();
  return absl::OkStatus();
}

absl::Status PartitionLog::RemoveSnapshotsBelow(Offset offset) {
  if (!snapshots_.empty() && snapshots_.front() < offset) FinishNamingSnapshot().IgnoreError();  // the flush reports it
  while (!snapshots_.empty() && snapshots_.front() < offset) {
    SLIP_RETURN_IF_ERROR(io_.Remove(ProducerSnapshotPath(directory_, snapshots_.front())));
    snapshots_.erase(snapshots_.begin());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<CompactionResult>> PartitionLog::Compact(Timestamp now, const CompactionLimits& limits) {
  SLIP_ASSIGN_OR_RETURN(std::optional<CompactionPlan> plan, PlanCompaction(now));
  if (!plan) return std::nullopt;
  Compaction compaction(*std::move(plan), limits);
  for (;;) {
    SLIP_ASSIGN_OR_RETURN(const bool more, TakeCompacted(compaction, compaction.CleanNext()));
    if (!more) return compaction.result();
  }
}

}  // namespace slipstream
