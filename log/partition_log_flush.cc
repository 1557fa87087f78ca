// PartitionLog: making what was appended durable.
#include <absl/strings/str_cat.h>

#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/dir/directory_health.h"
#include "log/partition_log.h"
#include "log/segment/segment.h"

namespace slipstream {

bool PartitionLog::FlushDue() const {
  const bool closed_unflushed = segments_.size() > 1 && recovery_point_ < segments_.back()->base_offset();
  return closed_unflushed || tombstones_due_ || log_end_offset_ - recovery_point_ >= config_.flush_messages ||
         unflushed_bytes_ >= static_cast<uint64_t>(config_.flush_bytes_max);
}

std::chrono::steady_clock::time_point PartitionLog::FlushDeadline(Offset end) const {
  using TimePoint = std::chrono::steady_clock::time_point;
  constexpr std::chrono::hours kNever{24 * 365 * 100};  // a longer time could overflow
  if (end <= recovery_point_) return TimePoint::max();
  if (end - recovery_point_ >= config_.flush_messages) return TimePoint::min();
  return config_.flush_ms < kNever ? flushed_at_ + config_.flush_ms : TimePoint::max();
}

size_t PartitionLog::FirstToFlush() const {
  const size_t holds_it = FloorSegment(recovery_point_);
  // The segment that ends at the recovery point may have been truncated to its content later, when the log rolled.
  return holds_it > 0 && segments_[holds_it]->base_offset() == recovery_point_ ? holds_it - 1 : holds_it;
}

absl::Status PartitionLog::AddFilesToFlush(FlushRound& round) {
  // Snapshots too: the recovery point must not pass one that a crash can lose (LOG-86).
  round.files = unsynced_snapshots_;
  for (size_t i = FirstToFlush(); i < segments_.size(); ++i) {
    if (!segments_[i]->unsynced()) continue;
    round.closed = round.closed || segments_[i]->closed_unsynced();
    SLIP_ASSIGN_OR_RETURN(const std::vector<std::shared_ptr<File>> of_segment, segments_[i]->FilesToSync());
    round.files.insert(round.files.end(), of_segment.begin(), of_segment.end());
    // The list keeps the files open until they are synced; the log itself keeps at most one sealed segment open.
    if (segments_[i].get() != open_segment_ && i + 1 < segments_.size()) segments_[i]->Release();
  }
  return absl::OkStatus();
}

absl::StatusOr<PartitionLog::FlushRound> PartitionLog::BeginFlush() {
  SLIP_RETURN_IF_ERROR(CheckNoPausedWork());
  SLIP_RETURN_IF_ERROR(Usable());
  SLIP_RETURN_IF_ERROR(epochs_->Save());
  return BeginRound();
}

absl::StatusOr<PartitionLog::FlushRound> PartitionLog::BeginRound() {
  FlushRound round{
      .end = log_end_offset_, .truncations = truncations_.value(), .bytes = unflushed_bytes_, .names = names_unsynced_};
  SLIP_RETURN_IF_ERROR(AddFilesToFlush(round));
  // The directory comes last, when all files in it are durable. If there is no descriptor for it, nothing has been
  // synced yet, and the next flush does everything.
  if (names_unsynced_) {
    SLIP_ASSIGN_OR_RETURN(std::shared_ptr<File> directory, io_.Open(directory_, OpenMode::kDirectory));
    round.files.push_back(std::move(directory));
  }
  // Marked as synced before the fsyncs: an append may write or roll while they run, and those changes belong to the
  // next round.
  names_unsynced_ = false;
  for (const std::unique_ptr<Segment>& segment : std::span(segments_).subspan(FirstToFlush())) segment->MarkSynced();
  return round;
}

// After a failed fsync written data may be lost, whatever the error says.
absl::Status PartitionLog::FailFlush(const absl::Status& synced) {
  health_->TakeOffline(Annotate(synced, partition_.ToString()));
  return FailUnlessOk(synced, "cannot flush");
}

absl::Status PartitionLog::FinishFlush(const FlushRound& round, const absl::Status& synced) {
  if (!synced.ok()) return FailFlush(synced);
  SLIP_RETURN_IF_ERROR(failure_);
  std::erase_if(unsynced_snapshots_,
                [&](const auto& file) { return std::ranges::find(round.files, file) != round.files.end(); });
  unflushed_bytes_ -= std::min(unflushed_bytes_, round.bytes);
  if (round.truncations != truncations_.value()) return absl::OkStatus();
  recovery_point_ = std::max(recovery_point_, round.end);
  if (round.names && !names_unsynced_) start_unsynced_ = false;
  ReleaseFilesIfScarce();
  return absl::OkStatus();
}

asio::awaitable<absl::Status> PartitionLog::Flush(IoQueue& queue) {
  // One flush at a time: files that another flush has marked as synced are not durable before it ends.
  while (flush_running_) co_await FlushEnded();
  flush_running_ = true;
  absl::Status flushed;
  try {
    flushed = co_await FlushAlone(queue.For(log_dir_key()));
  } catch (...) {
    // Files that it has marked as synced may not be durable, and no later flush would sync them.
    FailAsBrokenOff("cannot flush");
    EndFlush();
    throw;
  }
  EndFlush();
  co_return flushed;
}

void PartitionLog::EndFlush() {
  flush_running_ = false;
  // Destroyed after each use: the next caller that waits may be on another thread.
  if (const auto ended = std::exchange(flush_ended_, nullptr)) ended->NotifyAll();
}

asio::awaitable<void> PartitionLog::FlushEnded() {
  if (flush_ended_ == nullptr) flush_ended_ = std::make_unique<AsyncEvent>(co_await asio::this_coro::executor);
  co_await flush_ended_->Wait();
}

// Saves the epochs as LeaderEpochCache::Save does, without blocking the thread. Appends and truncations may change them
// meanwhile: then they are written again. No append comes between their last save and the start of the round.
asio::awaitable<absl::Status> PartitionLog::SaveEpochsAndBegin(IoQueue& queue, FlushRound& round) {
  std::unique_ptr<File> temporary;  // of the epochs
  uint32_t changes = 0;
  const auto step = [&]() -> absl::Status {
    if (std::exchange(temporary, nullptr) != nullptr && epochs_->changes() == changes) {
      SLIP_RETURN_IF_ERROR(epochs_->FinishSave());
      names_unsynced_ = true;
    }
    SLIP_ASSIGN_OR_RETURN(temporary, epochs_->WriteUnsaved());
    changes = epochs_->changes();
    if (temporary != nullptr) return absl::OkStatus();

    SLIP_RETURN_IF_ERROR(Usable());
    SLIP_ASSIGN_OR_RETURN(round, BeginRound());
    return absl::OkStatus();
  };

  for (;;) {
    const absl::Status stepped = co_await WithFiles(queue, step);
    if (!stepped.ok() || temporary == nullptr) co_return stepped;
    const absl::Status synced = co_await queue.Sync(*temporary);
    if (!synced.ok()) co_return FailFlush(synced);
  }
}

asio::awaitable<absl::Status> PartitionLog::FlushAlone(IoQueue& queue) {
  SLIP_CO_RETURN_IF_ERROR(Usable());
  // Taken first and saved last: the state may hold only once a truncation before it is durable.
  const bool saves_tombstones = tombstones_due_;
  const TombstoneState tombstones = tombstones_;
  FlushRound round;  // holds the files: a truncation may remove their segments before the fsyncs are done
  const absl::Status begun = co_await SaveEpochsAndBegin(queue, round);
  if (!begun.ok()) co_return begun;

  const std::span all(round.files);
  absl::Status synced = co_await queue.SyncAll(all.first(all.size() - (round.names ? 1 : 0)));
  if (synced.ok() && round.names) synced = co_await queue.Sync(*all.back());
  if (synced.ok() && round.closed && file_system_ != nullptr)
    synced = co_await queue.DoBlocking([this] { return file_system_->SyncFileSystem(); });
  const absl::Status flushed = FinishFlush(round, synced);
  if (!flushed.ok() || !saves_tombstones) co_return flushed;
  co_return co_await SaveTombstones(queue, tombstones);
}

absl::Status PartitionLog::FlushBlocking() {
  SLIP_CHECK(!flush_running_);
  SLIP_ASSIGN_OR_RETURN(const FlushRound round, BeginFlush());
  absl::Status synced;
  for (const std::shared_ptr<File>& file : round.files) synced.Update(file->Sync());
  if (synced.ok() && round.closed && file_system_ != nullptr) synced = file_system_->SyncFileSystem();
  return FinishFlush(round, synced);
}

asio::awaitable<absl::Status> PartitionLog::FlushUpTo(IoQueue& queue, Offset offset) {
  SLIP_CHECK_LE(offset.value, log_end_offset_.value);
  const uint64_t truncations = truncations_.value();
  for (;;) {
    // Checked first: other records may have been appended up to `offset` after the truncation, and be durable.
    if (truncations != truncations_.value())
      co_return absl::AbortedError(absl::StrCat(partition_.ToString(), ": truncated"));
    if (recovery_point_ >= offset) co_return absl::OkStatus();
    SLIP_CO_RETURN_IF_ERROR(Usable());
    if (flush_running_) {
      co_await FlushEnded();
      continue;
    }
    const absl::Status flushed = co_await Flush(queue);
    if (!flushed.ok()) co_return flushed;
  }
}

}  // namespace slipstream
