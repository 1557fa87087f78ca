// PartitionLog: sealing the active segment, which makes it read-only, and starting the next one.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/dir/reserved_room.h"
#include "log/io/disk_call.h"
#include "log/journal/journaled_log.h"
#include "log/partition_log.h"
#include "log/producer_snapshot.h"
#include "log/producer_state_loading.h"
#include "log/record/record_batch.h"
#include "log/segment/segment.h"
#include "log/segment/segment_name.h"

namespace slipstream {
namespace {

// Checks that a new segment overwrites no records. The file can exist already if it was missing from the directory
// listing when the log was opened.
absl::Status CheckSegmentFileIsEmpty(FileIo& io, const std::filesystem::path& path) {
  const absl::StatusOr<std::unique_ptr<File>> file = io.Open(path, OpenMode::kRead);
  if (absl::IsNotFound(file.status())) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(file.status());
  SLIP_ASSIGN_OR_RETURN(const uint64_t size, (*file)->Size());
  if (size == 0) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(path.native(), ": ", size,
                                          " bytes that this process did not write are in the file for the next "
                                          "segment. The file is unchanged: restart to load it, or move it away"));
}

}  // namespace

// The file may be damaged, so it counts only if a truncation may have ended in a gap.
Offset PartitionLog::BatchesEnd() {
  if (log_end_offset_ != end_after_truncation_) return log_end_offset_;
  return std::min(log_end_offset_, active().BatchesEnd().value_or(log_end_offset_));
}

asio::awaitable<absl::Status> PartitionLog::RollFor(IoQueue& queue, const RecordBatchView& batch, WriteHint hint) {
  // Flush only while catching up (kBulk): the records are already on their way to the disk, so the fsync is cheap. Once
  // caught up, producers would wait for it, so the log's owner flushes later (FlushDue) and the recovery point stays
  // until then. On a thread that serves clients a flush would deadlock, because this append holds `files_turn_`.
  if (hint == WriteHint::kBulk && !queue.serves_clients()) {
    SLIP_CO_RETURN_IF_ERROR(active().Seal());
    const absl::Status flushed = co_await Flush(queue);
    if (!flushed.ok()) co_return flushed;
  }

  const auto roll = [&]() -> absl::Status {
    SLIP_RETURN_IF_ERROR(active().LoadForAppend());  // the flush may have closed its files
    // The new segment begins where the last batch ends, even if the next batch comes after a gap: recovery could not
    // tell a gap between segments from lost batches. It begins after the gap only if that is too large for a relative
    // offset (LOG-170).
    const Offset end = BatchesEnd();
    if (batch.last_offset() - end > kRelativeOffsetMax) return RollOverHole(batch.base_offset());
    SLIP_CHECK_GT(end, active().base_offset());
    return StartSegment(end, [&old = active()] { return old.Seal(); });
  };
  co_return co_await DoInFilesTurn(queue, roll);
}

// A full disk mostly takes empty files, so this does without the last index entries and the producer snapshot there.
absl::Status PartitionLog::RollNow() {
  const absl::Status sealed = active().Seal();
  const bool is_unreadable = absl::IsDataLoss(sealed) || absl::IsUnimplemented(sealed);
  if (TroubleOf(sealed) != TroubleKind::kDiskFull && !is_unreadable) SLIP_RETURN_IF_ERROR(sealed);
  if (reservation_ != nullptr) reservation_->Cancel();  // the log may be idle

  const absl::Status started = StartSegment(log_end_offset_, [] { return absl::OkStatus(); });
  const bool lacks_only_snapshot =
      TroubleOf(started) == TroubleKind::kDiskFull && active().base_offset() == log_end_offset_;
  return lacks_only_snapshot ? absl::OkStatus() : started;
}

// Appends wait meanwhile, so all files change in one trip to a disk thread.
absl::Status PartitionLog::StartSegment(Offset base_offset, absl::FunctionRef<absl::Status()> seal) {
  if (journaled_ != nullptr) journaled_->Pause();
  const Offset end = std::max(base_offset, producers_.end_offset());  // the segment may start after a gap
  const bool needs_snapshot =
      NeedsSnapshotAt(end) && IsBaseSnapshotDue(producers_, segments_, snapshots_, log_start_offset_, config_);
  const std::string snapshot = needs_snapshot ? EncodeProducerSnapshot(producers_) : "";
  SpareFile taken = reservation_ != nullptr ? reservation_->TakeAtRoll(active().size_bytes()) : SpareFile{};
  if (reservation_ != nullptr) reservation_->room()->CheckSoon();

  std::unique_ptr<Segment> segment;
  const absl::Status changed = CallDisk([&]() -> absl::Status {
    SpareFile spare = std::move(taken);  // so that this thread closes it
    SLIP_RETURN_IF_ERROR(seal());
    SLIP_RETURN_IF_ERROR(CheckSegmentFileIsEmpty(io_, directory_ / SegmentFileName(base_offset, kLogSuffix)));
    SLIP_ASSIGN_OR_RETURN(segment, Segment::Create(io_, directory_, base_offset, config_, &spare));
    return snapshot.empty() ? absl::OkStatus() : WriteProducerSnapshot(io_, directory_, end, snapshot).status();
  });
  if (segment == nullptr) return changed;

  NoteSegmentNamesChanged();
  active().state().is_end_checked = true;
  active().state().hole.reset();
  segments_.push_back(std::move(segment));
  producers_.AdvanceEndTo(end);
  if (changed.ok() && !snapshot.empty()) NoteSnapshotWritten(end);
  KeepOpen(*segments_[segments_.size() - 2]);
  if (recovery_point_ == log_end_offset_) to_recover_.Remove(to_recover_.bytes());
  return changed;
}

}  // namespace slipstream
