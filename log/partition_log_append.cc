// PartitionLog: appending and rolling.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/io/disk_call.h"
#include "log/partition_log.h"
#include "log/producer_snapshot.h"
#include "log/record/record_batch.h"
#include "log/segment/segment.h"
#include "log/segment/segment_name.h"
#include "log/segment/transaction_index.h"

namespace slipstream {
namespace {

// Checks that no records would be overwritten. The file has some if the disk did not show it when the log was opened.
absl::Status CheckThatItIsEmpty(FileIo& io, const std::filesystem::path& path) {
  const absl::StatusOr<std::unique_ptr<File>> file = io.Open(path, OpenMode::kRead);
  if (absl::IsNotFound(file.status())) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(file.status());
  SLIP_ASSIGN_OR_RETURN(const uint64_t size, (*file)->Size());
  if (size == 0) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(path.native(), ": ", size,
                                          " bytes lie where a new segment has to begin, and this process did not "
                                          "write them; it was left as it is: restart to read it, or move it away"));
}

}  // namespace

absl::Status PartitionLog::CheckBatches(ByteSpan batches, size_t* good_bytes) {
  return CheckAtEnd(batches, Crcs::kUnchecked, good_bytes);
}

absl::Status PartitionLog::CheckAtEnd(ByteSpan batches, Crcs crcs, size_t* good_bytes) {
  SLIP_RETURN_IF_ERROR(TakeBackEpochs());
  return CheckRun(batches, log_end_offset_, latest_epoch().value_or(LeaderEpoch{0}), producers_, crcs, good_bytes);
}

absl::Status PartitionLog::CheckBatchesOfLogFrom(Offset start, ByteSpan batches, size_t* good_bytes) const {
  return CheckRun(batches, start, LeaderEpoch{0}, ProducerStateTable(), Crcs::kUnchecked, good_bytes);
}

absl::Status PartitionLog::CheckRun(ByteSpan batches, Offset next, LeaderEpoch epoch, const ProducerStateTable& before,
                                    Crcs crcs, size_t* good_bytes) const {
  BatchWalker walker(batches);
  bool first = true;
  ProducerRunCheck producers(before);
  while (walker.Next()) {
    const RecordBatchView batch = walker.batch();
    if (good_bytes != nullptr) *good_bytes = walker.position().value;
    const auto refuse = [&](const auto&... what) {
      return absl::DataLossError(
          absl::StrCat(partition_.ToString(), ": batch with base offset ", batch.base_offset().value, ": ", what...));
    };
    if (batch.base_offset() < next) {
      if (!first) return refuse("comes after offset ", next.value - 1);
      return absl::FailedPreconditionError(absl::StrCat(partition_.ToString(), ": batch with base offset ",
                                                        batch.base_offset().value, " is below the log end offset ",
                                                        next.value));
    }
    // Batches that Kafka 4's cleaner has converted from older formats have no epoch (LOG-174).
    const LeaderEpoch batch_epoch = batch.partition_leader_epoch();
    if (batch_epoch != LeaderEpoch{} && batch_epoch < epoch)
      return refuse("leader epoch ", batch_epoch.value, " after ", epoch.value);
    if (crcs == Crcs::kUnchecked && !batch.CrcValid()) return refuse("its CRC is wrong");
    if (const absl::Status allowed = producers.Check(batch); !allowed.ok()) return refuse(allowed.message());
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
  if (!appended.ok()) appended = UndoFailedAppend(appended);
  ReleaseFilesIfScarce();
  co_return appended;
}

std::optional<absl::Status> PartitionLog::AppendNow(IoQueue& queue, ByteSpan batches) {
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
  if (!active().WritesNow(queue, batches.size())) return std::nullopt;
  const absl::StatusOr<std::optional<Offset>> end = StageAll(batches);
  if (!end.ok()) return UndoFailedAppend(end.status());
  if (*end) {
    absl::Status appended = FinishWrite(queue, active().WriteStagedNow(queue, batches), batches, **end);
    if (!appended.ok()) appended = UndoFailedAppend(appended);
    ReleaseFilesIfScarce();
    return appended;
  }
  epochs_ahead_ = std::exchange(epochs_staged_, false);
  return std::nullopt;
}

bool PartitionLog::IsReadyForAppend() { return healthy() && !epochs_ahead_ && active().ready_for_append(); }

absl::Status PartitionLog::PrepareAppend() {
  SLIP_RETURN_IF_ERROR(Usable());
  absl::Status prepared = TakeBackEpochs();
  if (prepared.ok()) prepared = active().LoadForAppend(log_end_offset_);
  if (!prepared.ok()) write_error_ = prepared;
  if (IsDiskFailure(prepared)) health_->TakeOffline(Annotate(prepared, partition_.ToString()));
  return prepared;
}

absl::Status PartitionLog::UndoFailedAppend(const absl::Status& failed) {
  write_error_ = failed;
  if (IsDiskFailure(failed)) health_->TakeOffline(Annotate(failed, partition_.ToString()));
  const absl::Status undone = UndoUnwritten();
  if (undone.ok()) return failed;
  return Restate(failed, failed.code(), absl::StrCat(failed.message(), "; then: ", undone.message()));
}

absl::Status PartitionLog::UndoUnwritten() {
  // If the log was rolled past a gap, the new segment is empty and begins above the log end.
  if (active().base_offset() > log_end_offset_) {
    absl::Status undone = RemoveLastSegment();
    if (undone.ok()) undone = RewindProducers();  // their end was moved past the gap
    SLIP_RETURN_IF_ERROR(FailUnlessOk(undone, "cannot undo a roll"));
  }
  epochs_ahead_ = std::exchange(epochs_staged_, false);
  return TakeBackEpochs();
}

// Removes epochs of batches that were not written: when these are sent again, the epoch may begin at another offset. On
// a full disk this may have to wait until the next append. After a crash before that, the next start removes them.
absl::Status PartitionLog::TakeBackEpochs() {
  if (!epochs_ahead_) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(epochs_->TruncateFromEnd(log_end_offset_));
  epochs_ahead_ = false;
  return absl::OkStatus();
}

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
  const std::optional<absl::Status> appended = AppendNow(queue, batches);
  if (!appended) return std::nullopt;
  if (!appended->ok()) return *appended;
  return first;
}

absl::Status PartitionLog::StageBatch(const RecordBatchView& batch) {
  // The epoch is in memory before the record is written, and durable before the recovery point passes the record: a
  // start reads everything above it again (LOG-63).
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

asio::awaitable<absl::Status> PartitionLog::AppendChecked(IoQueue& queue, ByteSpan batches, WriteHint hint) {
  size_t run_begin = 0;  // where the staged batches begin that are not written yet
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

    absl::Status staged;
    const auto stage = [&] { return StageBatch(batch); };
    const bool may_write_itself = queue.write_now_bytes_max() > 0;  // false with several log dirs: one may be frozen
    if (!may_write_itself && active().StageMayWrite()) {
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

absl::Status PartitionLog::FinishWrite(const IoQueue& queue, const absl::Status& written, ByteSpan run, Offset end) {
  if (!written.ok()) return written;
  if (!write_error_.ok()) write_error_ = absl::OkStatus();
  log_end_offset_ = end;
  epochs_staged_ = false;
  begun_ = true;
  unflushed_bytes_ += run.size();
  producers_.AdvanceEndTo(end);
  // Without producers there is nothing more to do. A flush may have failed the log meanwhile.
  if (!std::exchange(producers_staged_, false)) return failure_;
  // The records are written and cannot be taken back, so an error from here on fails the log (LOG-62).
  return FailUnlessOk(ApplyToProducers(queue, run), "cannot index an aborted transaction");
}

absl::Status PartitionLog::ApplyToProducers(const IoQueue& queue, ByteSpan run) {
  BatchWalker walker(run);
  while (walker.Next()) {
    const std::optional<CompletedTransaction> completed = producers_.Apply(walker.batch());
    if (!completed || !completed->aborted) continue;
    const AbortedTransactionEntry aborted = IndexEntryOf(*completed, producers_);
    if (queue.serves_clients()) {
      active().NoteAborted(aborted);  // after a crash before the next flush, recovery finds the marker
    } else {
      SLIP_RETURN_IF_ERROR(active().AppendAborted(aborted));
    }
    names_unsynced_ = true;  // the file may be new
  }
  return absl::OkStatus();
}

absl::Status PartitionLog::TakeProducerSnapshot() {
  producers_.AdvanceEndTo(active().base_offset());  // past a gap
  const Offset end = producers_.end_offset();
  // No snapshot for an empty log, or if nothing is new since the last one (LOG-117).
  if (end <= (snapshots_.empty() ? local_log_start_offset() : snapshots_.back())) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(std::shared_ptr<File> file, WriteProducerSnapshot(io_, directory_, producers_));
  snapshots_.push_back(end);
  unsynced_snapshots_.push_back(std::move(file));
  names_unsynced_ = true;
  return absl::OkStatus();
}

asio::awaitable<absl::Status> PartitionLog::RollFor(IoQueue& queue, const RecordBatchView& batch, WriteHint hint) {
  Offset base_offset;
  const auto seal = [&]() -> absl::Status {
    // The new segment begins where the last batch ends, even if the next batch comes after a gap: recovery could not
    // tell a gap between segments from lost batches. It begins behind the gap only if that is too large for a relative
    // offset (LOG-170).
    SLIP_ASSIGN_OR_RETURN(const Offset batches_end, active().BatchesEnd());
    base_offset = batch.last_offset() - batches_end <= kRelativeOffsetMax ? batches_end : batch.base_offset();
    SLIP_CHECK_GT(base_offset, active().base_offset());
    return active().Seal();
  };
  const absl::Status sealed = co_await DoInFilesTurn(queue, seal);
  if (!sealed.ok()) co_return sealed;

  // While catching up the records are already on their way to the disk, and this wait is short. At the tail it may be
  // long, and producers wait for this append: the owner flushes later (FlushDue), and the recovery point stays until
  // then. A thread that serves clients never flushes here: the flush would wait for the turn that this append holds.
  if (hint == WriteHint::kBulk && !queue.serves_clients()) {
    const absl::Status flushed = co_await Flush(queue);
    if (!flushed.ok()) co_return flushed;
  }

  const auto start = [&] { return StartSegment(base_offset); };
  co_return co_await DoInFilesTurn(queue, start);
}

absl::Status PartitionLog::StartSegment(Offset base_offset) {
  const auto create = [&]() -> absl::StatusOr<std::unique_ptr<Segment>> {
    SLIP_RETURN_IF_ERROR(CheckThatItIsEmpty(io_, directory_ / SegmentFileName(base_offset, kLogSuffix)));
    return Segment::Create(io_, directory_, base_offset, config_);
  };
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Segment> segment, CallDisk(create));
  names_unsynced_ = true;
  segments_.push_back(std::move(segment));
  KeepOpen(*segments_[segments_.size() - 2]);
  return TakeProducerSnapshot();
}

}  // namespace slipstream
