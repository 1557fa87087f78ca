// PartitionLog: truncation, and raising the log start. The order of the steps: log/README.md, section 3.
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/status.h"
#include "log/partition_log.h"
#include "log/producer_snapshot.h"
#include "log/producer_state_loading.h"
#include "log/segment/segment.h"
#include "log/segment/sound_batches.h"

namespace slipstream {

void PartitionLog::LowerLogEnd(Offset offset) {
  const bool were_in_order = OffsetsAreInOrder();
  log_end_offset_ = std::min(log_end_offset_, offset);
  high_watermark_ = std::min(high_watermark_, log_end_offset_);
  recovery_point_ = std::min(recovery_point_, log_end_offset_);
  synced_offset_ = std::min(synced_offset_, log_end_offset_);
  log_start_offset_ = std::min(log_start_offset_, log_end_offset_);
  CheckOffsets(were_in_order);

  stored_log_start_ = stored_log_start_offset();
  if (first_dirty_offset_) first_dirty_offset_ = std::min(*first_dirty_offset_, log_end_offset_);
  end_when_maintained_ = Offset{};
  dirty_times_.clear();
  uncleanable_ = absl::OkStatus();  // the records that made it so may be gone
  end_after_truncation_ = log_end_offset_;
  if (!notes_.empty()) UpdateDamage();
}

absl::Status PartitionLog::RemoveLastSegment() {
  const Offset base = active().base_offset();
  if (open_segment_ == &active()) open_segment_ = nullptr;
  LowerLogEnd(base);
  SLIP_RETURN_IF_ERROR(MarkDeleted(base));
  segments_.pop_back();
  if (!segments_.empty() && open_segment_ == &active())
    open_segment_ = nullptr;  // the active segment stays open anyway
  return absl::OkStatus();
}

Offset PartitionLog::RecoveryPointForCut(Offset offset) const {
  // Below the recovery point damage does not end the log, so that point stays as high as it safely can.
  const bool keeps_committed = stores_local_start_ && high_watermark_ > log_start_offset_ && high_watermark_ <= offset;
  const Offset base = segments_[FloorSegment(offset)]->base_offset();
  return std::min({recovery_point_, offset, keeps_committed ? std::max(base, high_watermark_) : base});
}

bool PartitionLog::Removes(Offset offset) const {
  const bool is_empty = log_start_offset_ == log_end_offset_;
  return offset < log_end_offset_ || (is_empty && log_start_offset_ > segments_.front()->base_offset());
}

// Opens all files of the segment before anything changes, so that a lack of descriptors leaves the log as it was.
absl::Status PartitionLog::FindDamageBeforeCut(size_t number, Offset offset) {
  Segment& segment = *segments_[number];
  KeepOpen(segment);
  SLIP_RETURN_IF_ERROR(CreateIfMissing(number));
  absl::Status read = FindIntact(number, offset, Doubts::kPass).status();
  if (read.ok() && segment.damage() == nullptr) read = segment.LoadForAppend(log_end_offset_);
  if (!absl::IsDataLoss(read) && !absl::IsUnimplemented(read)) SLIP_RETURN_IF_ERROR(read);
  if (read.ok() && segment.damage() == nullptr) return read;

  SLIP_RETURN_IF_ERROR(CheckHeadersOf(number));
  return segment.damage() == nullptr ? read : absl::OkStatus();
}

// Truncates the active segment, which has damage or a hole below `offset`. Returns where the log ends.
absl::StatusOr<Offset> PartitionLog::CutAfterDamage(Offset offset) {
  Segment& segment = active();
  if (segment.damage() == nullptr) return offset;

  SLIP_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, segment.LogFile());
  SoundBatches batches(*file, {.position = segment.damage()->position,
                               .from = segment.damage()->offset,
                               .end = segment.base_offset() + kRelativeOffsetMax,
                               .file_bytes = segment.size_bytes(),
                               .may_have_gaps = ShowsCompaction()});
  FilePosition end{segment.size_bytes()};
  for (bool is_above = false; !is_above;) {
    SLIP_ASSIGN_OR_RETURN(const bool more, batches.Next());
    if (!more) break;
    is_above = batches.next_offset() >= offset;
    if (is_above) end = batches.next_offset() == offset ? batches.next_position() : batches.position();
    if (batches.next_offset() > offset) offset = std::min(offset, batches.batch().base_offset());
  }
  SLIP_RETURN_IF_ERROR(segment.CutUnread(end, offset));
  return offset;
}

absl::Status PartitionLog::TruncateTo(Offset offset) {
  const WorkMark::Running running = awaited_work_->writes.Begin();
  SLIP_RETURN_IF_ERROR(CheckNoPausedWork());
  SLIP_RETURN_IF_ERROR(Usable());
  if (offset < Offset{0})
    return absl::InvalidArgumentError(
        absl::StrCat(partition_.ToString(), ": cannot truncate to offset ", offset.value));
  const auto remove_later_epochs = [this] {
    epochs_ahead_ = true;  // if the disk is full, the next append tries again
    return RemoveUnwrittenEpochs();
  };

  // There may be epochs at the log end that have no records yet (LOG-175).
  if (!Removes(offset)) return remove_later_epochs();
  if (offset >= log_end_offset_) {  // only records below the log start: the copy itself is as complete as before
    const bool begun = begun_;
    SLIP_RETURN_IF_ERROR(TruncateFullyAndStartAt(log_end_offset_));
    begun_ = begun;
    return absl::OkStatus();
  }
  if (offset < segments_.front()->base_offset()) return TruncateFullyAndStartAt(offset);
  // Records below the log start must not stay in the segment: recovery would read them together with the ones appended
  // next, which may have another history.
  const bool starts_in_segment = log_start_offset_ > segments_.front()->base_offset();
  if (starts_in_segment && offset <= log_start_offset_) return TruncateFullyAndStartAt(offset);
  SLIP_RETURN_IF_ERROR(ForgetJournalEntries());
  const size_t keep = FloorSegment(offset) + 1;
  SLIP_RETURN_IF_ERROR(FindDamageBeforeCut(keep - 1, offset));
  // The log may have the only intact records after the damage, and as a member of the ISR it may be elected.
  const std::optional<LogDamage> damage = DamageOf(keep - 1);
  const bool keeps_damage = damage && damage->from < offset;
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> names, io_.Open(directory_, OpenMode::kDirectory));
  bool changes_producers = segments_.size() > keep || damage;
  if (!changes_producers) {
    SLIP_ASSIGN_OR_RETURN(changes_producers, active().MayHaveProducerFrom(offset));
  }
  truncations_.Raise();
  names_unsynced_ = true;
  const auto cut = [&]() -> absl::Status {
    if (segments_.size() > keep) {
      while (segments_.size() > keep) SLIP_RETURN_IF_ERROR(RemoveLastSegment());
      // Before the truncation: if a crash brought the removed segments back, there would be a gap before them.
      SLIP_RETURN_IF_ERROR(names->Sync());
    }
    if (open_segment_ == &active()) open_segment_ = nullptr;  // the active segment stays open anyway
    if (!keeps_damage && active().damage() != nullptr) SLIP_RETURN_IF_ERROR(active().CutAtDamage());
    SLIP_ASSIGN_OR_RETURN(const Offset end, keeps_damage ? CutAfterDamage(offset) : active().TruncateTo(offset));
    LowerLogEnd(end);
    // Otherwise a crash could lose only the records appended next, and bring the truncated ones back.
    SLIP_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, active().LogFile());
    return file->Sync();
  };
  // Half a truncation leaves the log end unknown, and an append could leave a gap.
  SLIP_RETURN_IF_ERROR(FailUnlessOk(cut(), absl::StrCat("cannot truncate to offset ", offset.value)));
  SLIP_RETURN_IF_ERROR(FailUnlessOk(RewindProducers(changes_producers), "cannot rebuild its producer state"));
  if (keeps_damage) {
    const std::optional<Offset> hole = active().state().hole;
    SLIP_RETURN_IF_ERROR(FailUnlessOk(RollNow(), "cannot close the damaged segment"));
    Note(keep - 1, {.hole = hole});
  }
  return remove_later_epochs();
}

absl::Status PartitionLog::RewindProducers(bool have_changed) {
  FinishNamingSnapshot().IgnoreError();  // the flush reports it
  SLIP_RETURN_IF_ERROR(RemoveSnapshotsAbove(io_, directory_, log_end_offset_, snapshots_));
  std::erase_if(unsynced_snapshots_, [this](Offset snapshot) { return snapshot > log_end_offset_; });
  if (!have_changed) {
    producers_.LowerEndTo(log_end_offset_);
    return absl::OkStatus();
  }
  SLIP_ASSIGN_OR_RETURN(producers_, BuildProducerState(io_, directory_, segments_, snapshots_, log_start_offset_,
                                                       log_end_offset_, log_end_offset_));
  producers_.OnHighWatermark(high_watermark_);
  UpdateDamage();
  return absl::OkStatus();
}

absl::Status PartitionLog::TruncateFullyAndStartAt(Offset offset) {
  SLIP_RETURN_IF_ERROR(CheckNoPausedWork());
  SLIP_RETURN_IF_ERROR(Usable());
  if (offset < Offset{0})
    return absl::InvalidArgumentError(absl::StrCat(partition_.ToString(), ": cannot start at offset ", offset.value));
  SLIP_RETURN_IF_ERROR(ForgetJournalEntries());
  std::unique_ptr<File> names;  // to sync, so that no power cut brings the records back
  if (size_bytes() > 0) {
    SLIP_ASSIGN_OR_RETURN(names, io_.Open(directory_, OpenMode::kDirectory));
  }
  truncations_.Raise();
  NoteSegmentNamesChanged();
  start_unsynced_ = true;
  // Removes the newest segments first, then the epochs, and creates the new segment last, so that a crash leaves a
  // prefix of the log or nothing. After an error half way there is no log to continue with.
  const auto replace = [&]() -> absl::Status {
    for (auto segment = segments_.rbegin(); segment != segments_.rend(); ++segment)
      SLIP_RETURN_IF_ERROR(MarkDeleted((*segment)->base_offset()));
    SLIP_RETURN_IF_ERROR(RemoveSnapshotsAbove(io_, directory_, Offset{-1}, snapshots_));
    SLIP_RETURN_IF_ERROR(epochs_->Clear());
    SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Segment> fresh, Segment::Create(io_, directory_, offset, config_));
    if (names != nullptr) SLIP_RETURN_IF_ERROR(names->Sync());
    open_segment_ = nullptr;
    segments_.clear();
    segments_.push_back(std::move(fresh));
    return absl::OkStatus();
  };
  SLIP_RETURN_IF_ERROR(FailUnlessOk(replace(), absl::StrCat("cannot begin the log again at offset ", offset.value)));
  unsynced_snapshots_.clear();
  to_recover_.Remove(to_recover_.bytes());
  producers_ = ProducerStateTable();
  producers_.AdvanceEndTo(offset);
  stored_log_start_ = log_start_offset_ = high_watermark_ = log_end_offset_ = offset;
  begun_ = false;
  LowerLogEnd(offset);  // lowers the other offsets too
  CheckOffsets();
  return absl::OkStatus();
}

absl::Status PartitionLog::MaybeIncrementLogStartOffset(Offset offset) {
  SLIP_RETURN_IF_ERROR(CheckNoPausedWork());
  SLIP_RETURN_IF_ERROR(Usable());
  if (offset <= log_start_offset_) return absl::OkStatus();
  if (offset > high_watermark_)
    return absl::OutOfRangeError(absl::StrCat(partition_.ToString(), ": log start offset ", offset.value,
                                              " would be above the high watermark ", high_watermark_.value));

  const bool were_in_order = OffsetsAreInOrder();
  log_start_offset_ = offset;
  CheckOffsets(were_in_order);
  return RemoveBelowLogStart();
}

// A first segment above the stored start is a hole.
Offset PartitionLog::DeletableBelow() const {
  const bool waits = stores_local_start_ && !IsRoomTight() && !health_->lacks_room_for_checkpoints;
  return waits ? stored_log_start_offset() : log_start_offset_;
}

bool PartitionLog::HasSegmentsToDelete() const { return FloorSegment(DeletableBelow()) > 0; }

absl::Status PartitionLog::RemoveBelowLogStart() {
  epochs_->ForgetFromStart(log_start_offset_);  // saved by the next flush, because producers would wait for an fsync

  // Once the last batch is gone, only the file has its epoch. An error must not keep a full disk from being emptied.
  const bool removes_all_batches =
      segments_.size() > 1 && log_start_offset_ == log_end_offset_ && active().base_offset() == log_end_offset_;
  if (removes_all_batches && !epochs_->Save().ok()) flush_wanted_ = true;

  SLIP_RETURN_IF_ERROR(DeleteFirstSegments(FloorSegment(DeletableBelow())));
  if (!notes_.empty()) UpdateDamage();
  return RemoveSnapshotsBelow(segments_.front()->base_offset());
}

bool PartitionLog::UpdateHighWatermark(Offset offset) {
  const Offset local_start = local_log_start_offset();
  const bool were_in_order = OffsetsAreInOrder() && local_start <= log_end_offset_;
  const Offset clamped = std::clamp(offset, local_start, log_end_offset_);
  const bool moved = clamped != high_watermark_;
  high_watermark_ = clamped;
  CheckOffsets(were_in_order);
  producers_.OnHighWatermark(clamped);
  return moved;
}

}  // namespace slipstream
