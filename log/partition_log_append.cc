// PartitionLog: appending record batches.
//
// An append has four steps. A leader first writes offsets and its leader epoch into the batches (StampBatches).
//   1. Validate offsets, leader epochs, CRCs and transactions (CheckRun). A run is a sequence of adjacent batches.
//   2. Stage each batch: enter it in the leader epoch cache and the active segment's bookkeeping (StageBatch).
//   3. Write the staged batches together. If the segment is full, roll (RollFor) and stage the remaining batches.
//   4. Advance the log end offset and the producer state (FinishWrite). Only now can the batches be read.
//
// Steps 2 to 4 have three paths. AppendNow is the fast path: a plain call that writes to the page cache, or returns
// nullopt if it would have to wait. The caller then falls back to the coroutine Append, which can wait and roll.
// StagedAppend is the third path, for a leader that writes to many logs at once.
//
// An append does not make records durable; Flush does. Ids such as LOG-63 name rules in log/RULES.md.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/dir/reserved_room.h"
#include "log/dir/write_back_pacer.h"
#include "log/journal/journaled_log.h"
#include "log/partition_log.h"
#include "log/record/record_batch.h"
#include "log/segment/segment.h"
#include "log/segment/transaction_index.h"

namespace slipstream {

absl::Status PartitionLog::CheckBatches(ByteSpan batches, size_t* good_bytes) {
  return CheckAtEnd(batches, Crcs::kUnchecked, good_bytes);
}

absl::Status PartitionLog::CheckAtEnd(ByteSpan batches, Crcs crcs, size_t* good_bytes) {
  const std::optional<LeaderEpoch> epoch =
      epochs_ahead_ ? epochs_->EpochForOffset(Offset{log_end_offset_.value - 1}) : latest_epoch();
  return CheckRun(batches, log_end_offset_, epoch.value_or(LeaderEpoch{0}), producers_, crcs, good_bytes);
}

absl::Status PartitionLog::CheckBatchesOfLogFrom(Offset start, ByteSpan batches, size_t* good_bytes) const {
  return CheckRun(batches, start, LeaderEpoch{0}, ProducerStateTable(), Crcs::kUnchecked, good_bytes);
}

// Validates `batches` for a log with the log end offset `next`, the latest leader epoch `epoch` and the producer state
// `before`. Offsets may have gaps, because the leader may have compacted its log.
absl::Status PartitionLog::CheckRun(ByteSpan batches, Offset next, LeaderEpoch epoch, const ProducerStateTable& before,
                                    Crcs crcs, size_t* good_bytes) const {
  BatchWalker walker(batches);
  bool first = true;
  ProducerRunCheck producers(before);
  // The CRC covers neither base offset nor epoch. If one of them falls right after a jump, the jump may be the damage.
  std::optional<size_t> offset_jump, epoch_jump;  // the position of the last batch, if it has made one
  const auto distrust = [good_bytes](std::optional<size_t> jump) {
    if (good_bytes != nullptr && jump) *good_bytes = *jump;
  };
  while (walker.Next()) {
    const RecordBatchView batch = walker.batch();
    if (good_bytes != nullptr) *good_bytes = walker.position().value;
    const auto refuse = [&](const auto&... what) {
      return absl::DataLossError(
          absl::StrCat(partition_.ToString(), ": batch with base offset ", batch.base_offset().value, ": ", what...));
    };

    if (batch.base_offset() < next) {
      distrust(offset_jump);
      if (!first) return refuse("comes after offset ", next.value - 1);
      return absl::FailedPreconditionError(absl::StrCat(partition_.ToString(), ": batch with base offset ",
                                                        batch.base_offset().value, " is below the log end offset ",
                                                        next.value));
    }

    // Batches that Kafka 4's cleaner has converted from older formats have no epoch (LOG-174).
    const LeaderEpoch batch_epoch = batch.partition_leader_epoch();
    if (batch_epoch != LeaderEpoch{} && batch_epoch < epoch) {
      distrust(epoch_jump);
      return refuse("leader epoch ", batch_epoch.value, " after ", epoch.value);
    }
    if (crcs == Crcs::kUnchecked && !batch.CrcValid()) return refuse("its CRC is wrong");
    if (const absl::Status allowed = producers.Check(batch); !allowed.ok()) return refuse(allowed.message());
    offset_jump = batch.base_offset() > next ? std::optional(walker.position().value) : std::nullopt;
    epoch_jump = batch_epoch > epoch ? std::optional(walker.position().value) : std::nullopt;
    next = batch.next_offset();
    epoch = std::max(epoch, batch_epoch);
    first = false;
  }

  SLIP_RETURN_IF_ERROR(Annotate(walker.status(), partition_.ToString()));
  SLIP_CHECK_EQ(walker.valid_bytes(), batches.size());
  if (good_bytes != nullptr) *good_bytes = batches.size();
  return absl::OkStatus();
}

asio::awaitable<absl::Status> PartitionLog::AppendAsFollower(IoQueue& queue, ByteSpan batches, WriteHint hint,
                                                             bool checked) {
  return Append(queue.For(log_dir_key()), batches, hint, checked ? std::nullopt : std::optional(Crcs::kUnchecked));
}

asio::awaitable<absl::Status> PartitionLog::Append(IoQueue& queue, ByteSpan batches, WriteHint hint,
                                                   std::optional<Crcs> crcs) {
  const std::shared_ptr<AwaitedWork> awaited = awaited_work_;
  const WorkMark::Running running = awaited->writes.Begin();

  // A thread that serves clients handles other requests while this append waits. `files_turn_` is the lock that keeps
  // them away from this log's files.
  std::optional<TurnRelease> turn;
  if (queue.serves_clients()) {
    co_await files_turn_.Take();
    turn.emplace(files_turn_);
  }

  SLIP_CO_RETURN_IF_ERROR(Usable());
  if (crcs) SLIP_CO_RETURN_IF_ERROR(CheckAtEnd(batches, *crcs, /*good_bytes=*/nullptr));

  absl::Status appended;
  const auto prepare = [this] { return PrepareAppend(); };
  if (!IsReadyForAppend()) appended = co_await DoInFilesTurn(queue, prepare);
  if (!appended.ok()) co_return appended;

  try {
    appended = co_await AppendChecked(queue, batches, hint);
  } catch (...) {
    // It is unknown which staged batches were written, so nothing can be appended before the log is opened again.
    FailAsBrokenOff("cannot append");
    throw;
  }
  const auto undo = [&] { return UndoFailedAppend(appended); };
  if (!appended.ok()) appended = co_await DoInFilesTurn(queue, undo);
  ReleaseFilesIfScarce();
  co_return appended;
}

std::optional<absl::Status> PartitionLog::AppendNow(IoQueue& queue, ByteSpan batches) {
  const WorkMark::Running running = awaited_work_->writes.Begin();
  try {
    return TryAppendNow(queue.For(log_dir_key()), batches);
  } catch (...) {
    FailAsBrokenOff("cannot append");
    throw;
  }
}

std::optional<absl::Status> PartitionLog::TryAppendNow(IoQueue& queue, ByteSpan batches) {
  if (!IsReadyForAppend() || !files_turn_.is_free()) {
    if (queue.serves_clients()) return std::nullopt;
    SLIP_RETURN_IF_ERROR(PrepareAppend());
  }
  if (!active().WritesNow(queue, batches.size()) || BeginsAfterHole(batches)) return std::nullopt;
  const uint64_t size = active().size_bytes();
  if (size > 0 && size + batches.size() > static_cast<uint64_t>(config_.segment_bytes)) return std::nullopt;

  const absl::StatusOr<std::optional<Offset>> end = StageAll(batches);
  if (!end.ok()) return UndoFailedAppend(end.status());

  const bool needs_roll = !end->has_value();
  if (needs_roll) {
    epochs_ahead_ = std::exchange(epochs_staged_, false);  // Append removes these leader epochs and stages them again
    return std::nullopt;
  }

  absl::Status appended = FinishWrite(queue, active().WriteStagedNow(queue, batches), batches, **end);
  if (!appended.ok()) appended = UndoFailedAppend(appended);
  ReleaseFilesIfScarce();
  return appended;
}

bool PartitionLog::IsReadyForAppend() {
  return healthy() && !undone_run_unsynced_ && !epochs_ahead_ && !epochs_->trimmed() && active().ready_for_append() &&
         active().damage() == nullptr && !MustFreeReservedBlocks();
}

bool PartitionLog::MustFreeReservedBlocks() {
  return reservation_ != nullptr && reservation_->room()->is_short() && active().has_reserved_blocks();
}

void PartitionLog::OpenForAppends() {
  if (healthy()) active().LoadForAppend(log_end_offset_).IgnoreError();
  ReleaseFilesIfScarce();
}

absl::Status PartitionLog::LoadActiveSegment() {
  if (active().damage() == nullptr) {
    absl::Status loaded = active().LoadForAppend(log_end_offset_);
    if (absl::IsNotFound(loaded) && is_replica_ && CreateIfMissing(segments_.size() - 1).ok())
      loaded = absl::DataLossError(loaded.message());
    if (!absl::IsDataLoss(loaded) && !absl::IsUnimplemented(loaded)) return loaded;
    SLIP_RETURN_IF_ERROR(CheckHeadersOf(segments_.size() - 1));
    if (active().damage() == nullptr) return loaded;
  }
  SLIP_RETURN_IF_ERROR(CloseDamagedSegment());
  return active().LoadForAppend(log_end_offset_);
}

absl::Status PartitionLog::PrepareAppend() {
  SLIP_RETURN_IF_ERROR(Usable());
  absl::Status prepared = RemoveUnwrittenEpochs();
  if (prepared.ok() && epochs_->trimmed()) prepared = epochs_->Save();  // the start had no room for it
  if (prepared.ok()) prepared = LoadActiveSegment();
  if (prepared.ok() && MustFreeReservedBlocks()) prepared = active().FreeReservedBlocks();
  if (prepared.ok() && undone_run_unsynced_) prepared = SyncUndoneRun();
  if (!prepared.ok()) write_error_ = prepared;
  if (IsDiskFailure(prepared)) health_->TakeOffline(Annotate(prepared, partition_.ToString()));
  return prepared;
}

// A failed write of several batches may have put whole ones into the file. A leader writes other batches there, in the
// same epoch. If a power cut brought the first ones back, no leader epoch would show that the replicas differ.
absl::Status PartitionLog::SyncUndoneRun() {
  SLIP_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, active().LogFile());
  SLIP_RETURN_IF_ERROR(FailUnlessOk(file->Sync(), "cannot undo a failed write"));
  undone_run_unsynced_ = false;
  return absl::OkStatus();
}

absl::Status PartitionLog::UndoFailedAppend(const absl::Status& failed) {
  write_error_ = failed;
  if (reservation_ != nullptr && TroubleOf(failed) == TroubleKind::kDiskFull) reservation_->room()->OnDiskFull();
  if (IsDiskFailure(failed)) health_->TakeOffline(Annotate(failed, partition_.ToString()));

  const absl::Status undone = UndoUnwritten();
  if (undone.ok()) return failed;
  return Restate(failed, failed.code(), absl::StrCat(failed.message(), "; then: ", undone.message()));
}

// Removes the segment and the leader epochs that a failed append has left above the log end. Written batches stay.
absl::Status PartitionLog::UndoUnwritten() {
  // If the log was rolled past a gap, the new segment is empty and begins above the log end.
  if (active().base_offset() > log_end_offset_) {
    absl::Status undone = RemoveLastSegment();
    // The roll has advanced the producer state past the gap.
    if (undone.ok()) undone = RewindProducers(/*have_changed=*/true);
    SLIP_RETURN_IF_ERROR(FailUnlessOk(undone, "cannot undo a roll"));
  }
  epochs_ahead_ = std::exchange(epochs_staged_, false);
  return RemoveUnwrittenEpochs();
}

// Removes the leader epochs of unwritten batches, because an epoch may start at another offset when they are sent
// again. If the disk is full, the next append retries this. After a crash, recovery removes them.
absl::Status PartitionLog::RemoveUnwrittenEpochs() {
  if (!epochs_ahead_) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(epochs_->TruncateFromEnd(log_end_offset_));
  epochs_ahead_ = false;
  return absl::OkStatus();
}

// Assigns offsets and the leader epoch to a producer's batches, in place. The CRC covers neither field.
absl::Status PartitionLog::StampBatches(std::span<std::byte> batches, LeaderEpoch epoch) const {
  Offset next = log_end_offset_;
  BatchWalker walker(batches);
  while (walker.Next()) {
    const std::span<std::byte> batch = batches.subspan(walker.position().value, walker.batch().bytes().size());
    if (batch.size() > static_cast<size_t>(config_.segment_bytes))
      return absl::InvalidArgumentError(absl::StrCat(partition_.ToString(), ": batch of ", batch.size(),
                                                     " bytes is above segment.bytes, ", config_.segment_bytes));
    StampBaseOffset(batch, next);
    StampLeaderEpoch(batch, epoch);
    next = RecordBatchView(batch).next_offset();
  }
  return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<Offset>> PartitionLog::AppendAsLeader(IoQueue& queue, std::span<std::byte> batches,
                                                                     LeaderEpoch epoch, Crcs crcs) {
  const Offset first = log_end_offset_;
  SLIP_CO_RETURN_IF_ERROR(StampBatches(batches, epoch));
  const absl::Status appended = co_await Append(queue.For(log_dir_key()), batches, WriteHint::kCached, crcs);
  if (!appended.ok()) co_return appended;
  co_return first;
}

std::optional<absl::StatusOr<Offset>> PartitionLog::AppendAsLeaderNow(IoQueue& queue, std::span<std::byte> batches,
                                                                      LeaderEpoch epoch) {
  if (!IsReadyForAppend()) return std::nullopt;

  const Offset first = log_end_offset_;
  SLIP_RETURN_IF_ERROR(StampBatches(batches, epoch));
  SLIP_RETURN_IF_ERROR(CheckAtEnd(batches, Crcs::kChecked, /*good_bytes=*/nullptr));

  const bool were_in_order = OffsetsAreInOrder();
  const std::optional<absl::Status> appended = AppendNow(queue, batches);
  CheckOffsets(were_in_order);
  if (!appended) return std::nullopt;
  if (!appended->ok()) return *appended;
  return first;
}

absl::Status PartitionLog::StageBatch(const RecordBatchView& batch) {
  // A new leader epoch only has to be in memory here. Flush saves it before the recovery point passes this batch, and
  // recovery rebuilds the epochs above the recovery point from the batches (LOG-63).
  const LeaderEpoch epoch = batch.partition_leader_epoch();
  if (epoch != LeaderEpoch{} && !epochs_->Covers(epoch, batch.base_offset())) {
    const std::optional<LeaderEpoch> before = latest_epoch();
    const absl::Status noted = epochs_->Note(epoch, batch.base_offset());
    epochs_staged_ = epochs_staged_ || latest_epoch() != before;
    SLIP_RETURN_IF_ERROR(noted);
  }

  producers_staged_ = producers_staged_ || batch.producer_id() >= 0;
  return active().Stage(batch);
}

// Appends validated batches, one run for each segment. If [0..9][10..19] fit and [20..24] does not, it writes the first
// two together, rolls, and writes the third.
asio::awaitable<absl::Status> PartitionLog::AppendChecked(IoQueue& queue, ByteSpan batches, WriteHint hint) {
  if (BeginsAfterHole(batches)) {
    const auto roll = [&] { return RollOverHole(RecordBatchView(batches).base_offset()); };
    SLIP_CO_RETURN_IF_ERROR(co_await DoInFilesTurn(queue, roll));
  }

  size_t run_begin = 0;  // the position of the first unwritten batch in `batches`
  Offset end = log_end_offset_;
  BatchWalker walker(batches);
  while (walker.Next()) {
    const RecordBatchView batch = walker.batch();
    if (!active().Fits(batch)) {
      const absl::Status written =
          co_await WriteStaged(queue, batches.subspan(run_begin, walker.position().value - run_begin), hint, end);
      if (!written.ok()) co_return written;

      run_begin = walker.position().value;
      const absl::Status rolled = co_await RollFor(queue, batch, hint);
      if (!rolled.ok()) co_return rolled;
    }

    // Staging may write to an index file. With several log dirs another thread must do that, so that one hung disk
    // cannot stall the partitions on the other disks.
    absl::Status staged;
    const auto stage = [&] { return StageBatch(batch); };
    const bool may_block = queue.write_now_bytes_max() > 0;
    if (!may_block && active().StageMayWrite()) {
      staged = co_await DoInFilesTurn(queue, stage);
    } else {
      staged = stage();
    }
    if (!staged.ok()) {
      active().Unstage();
      co_return staged;
    }
    end = batch.next_offset();
  }

  const absl::Status written = co_await WriteStaged(queue, batches.subspan(run_begin), hint, end);
  co_return written;
}

asio::awaitable<absl::Status> PartitionLog::WriteStaged(IoQueue& queue, ByteSpan run, WriteHint hint, Offset end) {
  if (run.empty()) co_return absl::OkStatus();
  const absl::Status written = co_await active().WriteStaged(queue, run, hint);
  co_return FinishWrite(queue, written, run, end);
}

absl::StatusOr<std::optional<Offset>> PartitionLog::StageAll(ByteSpan batches) {
  Offset end = log_end_offset_;
  BatchWalker walker(batches);
  while (walker.Next()) {
    const RecordBatchView batch = walker.batch();
    const bool fits = active().Fits(batch);
    const absl::Status staged = fits ? StageBatch(batch) : absl::OkStatus();
    if (!fits || !staged.ok()) active().Unstage();
    if (!fits) return std::optional<Offset>();
    SLIP_RETURN_IF_ERROR(staged);
    end = batch.next_offset();
  }
  return std::optional(end);
}

// Makes `run` part of the log if its write has succeeded. `end` is the offset after its last batch.
absl::Status PartitionLog::FinishWrite(const IoQueue& queue, const absl::Status& written, ByteSpan run, Offset end) {
  if (!written.ok()) {
    undone_run_unsynced_ = RecordBatchView(run).next_offset() != end;
    return written;
  }
  if (!write_error_.ok()) write_error_ = absl::OkStatus();

  log_end_offset_ = end;
  epochs_staged_ = false;
  begun_ = true;
  to_recover_.Add(run.size());
  if (journaled_ != nullptr) journaled_->OnAppended(active(), run);
  producers_.AdvanceEndTo(end);
  if (const Segment& segment = active(); paced_ != nullptr && segment.WritesToPageCache()) {
    const uint64_t size = segment.size_bytes();
    paced_->OnAppended(segment.open_file(), size - run.size(), size);
    if (reservation_ != nullptr && size >= reservation_->look_at_bytes() && queue.serves_clients())
      reservation_->Look(directory_, size, static_cast<uint64_t>(config_.segment_bytes), SystemClock().Now());
  }

  // Batches without a producer id need nothing more. `failure_` is OK unless a flush has failed during the write.
  if (!std::exchange(producers_staged_, false)) return failure_;
  // It is too late to undo the write, so an error here marks the whole log as failed (LOG-62).
  return FailUnlessOk(ApplyToProducers(queue, run), "cannot index an aborted transaction");
}

// Updates the producer state, and adds each aborted transaction to the transaction index.
absl::Status PartitionLog::ApplyToProducers(const IoQueue& queue, ByteSpan run) {
  BatchWalker walker(run);
  while (walker.Next()) {
    const std::optional<CompletedTransaction> completed = producers_.Apply(walker.batch());
    if (!completed || !completed->aborted) continue;
    const AbortedTransactionEntry aborted = IndexEntryOf(*completed, producers_);
    if (queue.serves_clients()) {
      active().NoteAborted(aborted);  // in memory until the next flush; after a crash recovery finds the marker
    } else {
      SLIP_RETURN_IF_ERROR(active().AppendAborted(aborted));
    }
    names_unsynced_ = true;  // the index file may be new, so the next flush must sync the directory
  }
  return absl::OkStatus();
}

}  // namespace slipstream
