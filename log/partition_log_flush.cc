// PartitionLog: making what was appended durable. The order of the steps: log/README.md, section 2.
//
// A round of Flush syncs all files, one of FlushSealed those of sealed segments, and one of SyncUpTo only the records.
// The rounds of a log never overlap, because Linux reports a write error to only one of two fsyncs of a file. So a
// round may mark files as synced when it begins. An entry in the journal is no round: it syncs no file of the log, so
// it need not wait for a Flush.
#include <absl/strings/str_cat.h>

#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <array>
#include <exception>
#include <functional>
#include <ranges>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/dir/directory_health.h"
#include "log/dir/file_system_sync.h"
#include "log/dir/write_back_pacer.h"
#include "log/flush_round.h"
#include "log/io/deferred_call.h"
#include "log/journal/journaled_log.h"
#include "log/partition_log.h"
#include "log/producer_snapshot.h"
#include "log/segment/segment.h"

namespace slipstream {
namespace {

constexpr size_t kRoundSegmentsMax = 3;  // each takes up to five descriptors

absl::Status AbandonedFlushError() { return absl::AbortedError("the flush was abandoned"); }

absl::Status AddFiles(Segment& segment, FlushRound& round) {
  if (round.is_of_records) {
    SLIP_ASSIGN_OR_RETURN(std::shared_ptr<File> file, segment.LogFile());
    round.files.push_back(std::move(file));
    return absl::OkStatus();
  }
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::shared_ptr<File>> files, segment.FilesToSync());
  round.files.insert(round.files.end(), files.begin(), files.end());
  return absl::OkStatus();
}

}  // namespace

bool PartitionLog::FlushDue() const { return HasUnflushedSealed() || IsWholeFlushDue(); }

bool PartitionLog::NeedsOnlyFlushSealed() const {
  return HasUnflushedSealed() && !IsWholeFlushDue() && !ExceedsRecoveryShare() && !IsRoomTight();
}

bool PartitionLog::HasUnflushedSealed() const {
  return segments_.size() > 1 && recovery_point_ < segments_.back()->base_offset();
}

bool PartitionLog::IsWholeFlushDue() const {
  const bool is_due_by_settings = log_end_offset_ - synced_offset() >= config_.flush_messages ||
                                  to_recover_.bytes() >= static_cast<uint64_t>(config_.flush_bytes_max);
  if (is_due_by_settings || tombstones_due_ || flush_wanted_) return true;
  return ExceedsRecoveryShare() && recovery_budget()->has_room_for_flush();
}

std::chrono::steady_clock::time_point PartitionLog::FlushDeadline(Offset end) const {
  using TimePoint = std::chrono::steady_clock::time_point;
  constexpr std::chrono::hours kNever{24 * 365 * 100};  // a longer time could overflow
  if (end <= synced_offset()) return TimePoint::max();
  if (end - synced_offset() >= config_.flush_messages) return TimePoint::min();
  return config_.flush_ms < kNever ? flushed_at_ + config_.flush_ms : TimePoint::max();
}

size_t PartitionLog::FirstToFlush(Offset durable_end) const {
  const size_t holds_it = FloorSegment(durable_end);
  // The segment that ends there may have been truncated to its content later, when the log rolled.
  return holds_it > 0 && segments_[holds_it]->base_offset() == durable_end ? holds_it - 1 : holds_it;
}

FlushRound PartitionLog::EmptyRound() {
  FlushRound round;
  round.io = &io_;
  round.health = health_;
  round.partition = partition_.ToString();
  round.abandoned = abandoned_flush_;
  round.truncations = truncations_.value();
  return round;
}

// Adds what a stopped round has left, and the oldest unsynced segments from `first` on. Returns the number of the first
// segment that is left to the next round.
absl::StatusOr<size_t> PartitionLog::AddSegments(FlushRound& round, size_t first) {
  if (paced_ != nullptr) round.pacer = paced_->pacer();
  round.paced = paced_.get();
  if (stopped_round_ != nullptr) {
    round.files = stopped_round_->files;
    round.directory = stopped_round_->directory;
    round.file_system = stopped_round_->file_system;
  }

  size_t number = first;
  const size_t end = segments_.size() - (round.is_of_sealed ? 1 : 0);
  for (size_t added = 0; number < end && added < kRoundSegmentsMax; ++number) {
    Segment& segment = *segments_[number];
    if (round.is_of_records ? !segment.log_unsynced() : !segment.unsynced()) continue;
    // This syncfs only looks for write errors, and replaces no fsync. So it is used on any file system.
    if (segment.closed_unsynced()) round.file_system = file_system_;
    const absl::Status opened = AddFiles(segment, round);
    if (!StaysOpen(segment)) segment.ReleaseUnlessUnsynced();
    SLIP_RETURN_IF_ERROR(opened);
    ++added;
  }

  round.is_last = number == segments_.size();
  round.end = std::min(SegmentEnd(number - 1), log_end_offset_);
  return number;
}

// Call it once all files are open, but before the fsyncs: an append may write or roll while they run, and those changes
// belong to the next round.
void PartitionLog::MarkSynced(const FlushRound& round, size_t first, size_t end) {
  // The name of a linked spare counts only if its file was synced before the directory.
  if (round.is_last) segment_names_unsynced_ = false;
  stopped_round_.reset();
  for (size_t i = first; i < end; ++i) {
    round.is_of_records ? segments_[i]->MarkLogSynced() : segments_[i]->MarkSynced();
    if (!StaysOpen(*segments_[i])) segments_[i]->Release();
  }
}

// Errors are left to BeginRound, which opens what is missing.
asio::awaitable<OpenedAhead> PartitionLog::OpenAhead(IoQueue& queue) {
  OpenedAhead opened{.truncations = truncations_.value()};
  if (has_paused_work_) co_return opened;  // a truncation may be half done

  for (const Offset snapshot : unsynced_snapshots_ | std::views::take(kRoundSegmentsMax)) opened.snapshots[snapshot];
  const std::function<absl::Status()> open = [this, &opened] {
    for (auto& [offset, file] : opened.snapshots)
      file = io_.Open(ProducerSnapshotPath(directory_, offset), OpenMode::kReadWrite).value_or(nullptr);
    opened.directory = io_.Open(directory_, OpenMode::kDirectory).value_or(nullptr);
    return absl::OkStatus();
  };
  (void)co_await queue.DoBlocking(open);
  co_return opened;
}

absl::StatusOr<FlushRound> PartitionLog::BeginRound(Offset end_max, const OpenedAhead* of_sealed) {
  FlushRound round = EmptyRound();
  round.is_of_sealed = of_sealed != nullptr && HasUnflushedSealed();
  OpenedAhead opened;
  if (of_sealed != nullptr && of_sealed->truncations == round.truncations) opened = *of_sealed;

  const size_t first = FirstToFlush(recovery_point_);
  SLIP_ASSIGN_OR_RETURN(const size_t next_segment, AddSegments(round, first));
  round.end = std::min(round.end, end_max);
  // Snapshots too: the recovery point must not pass one that a crash can lose (LOG-86).
  const auto is_in_round = [&](Offset snapshot) { return snapshot <= round.end; };
  for (const Offset snapshot : unsynced_snapshots_) {
    if (!is_in_round(snapshot) || !std::ranges::binary_search(snapshots_, snapshot)) continue;
    if (round.files.emplace_back(opened.snapshots[snapshot]) != nullptr) continue;
    SLIP_ASSIGN_OR_RETURN(round.files.back(),
                          io_.Open(ProducerSnapshotPath(directory_, snapshot), OpenMode::kReadWrite));
  }
  if (names_unsynced_ && opened.directory != nullptr) {
    round.directory = opened.directory;
  } else if (names_unsynced_) {
    SLIP_ASSIGN_OR_RETURN(round.directory, io_.Open(directory_, OpenMode::kDirectory));
  }

  if (round.is_last) names_unsynced_ = false;  // as in MarkSynced
  std::erase_if(unsynced_snapshots_, is_in_round);
  MarkSynced(round, first, next_segment);
  if (next_segment + 1 >= segments_.size()) AddSnapshotIfDue(round);
  return round;
}

// Leaves names_unsynced_ as it is: that may stand for a transaction index whose file does not exist yet.
absl::StatusOr<FlushRound> PartitionLog::BeginRecordsRound(bool has_files_turn) {
  FlushRound round = EmptyRound();
  round.is_of_records = true;
  if (journaled_ != nullptr && has_files_turn && journaled_->MustOpen(active())) journaled_->Open(io_, active());
  const size_t first = FirstToFlush(synced_offset());
  SLIP_ASSIGN_OR_RETURN(const size_t next_segment, AddSegments(round, first));
  if (segment_names_unsynced_) {
    SLIP_ASSIGN_OR_RETURN(round.directory, io_.Open(directory_, OpenMode::kDirectory));
  }

  MarkSynced(round, first, next_segment);
  if (journaled_ != nullptr && round.is_last) journaled_->ContinueAfter(active());
  return round;
}

absl::Status PartitionLog::FinishRound(const FlushRound& round, const absl::Status& synced) {
  if (!synced.ok()) health_->TakeOffline(Annotate(synced, partition_.ToString()));
  SLIP_RETURN_IF_ERROR(FailUnlessOk(synced, "cannot flush"));
  abandoned_flush_.reset();
  if (round.truncations != truncations_.value()) return absl::OkStatus();

  synced_offset_ = std::max(synced_offset_, round.end);
  if (journaled_ != nullptr) journaled_->OnFilesSynced(round.end);
  if (!round.is_of_records) {
    recovery_point_ = std::max(recovery_point_, round.end);
    to_recover_.Remove(round.bytes);
    if (round.is_last && !epochs_->unsaved()) flush_wanted_ = false;
    if (round.directory != nullptr && !names_unsynced_) start_unsynced_ = false;
  }
  ReleaseFilesIfScarce();
  return absl::OkStatus();
}

asio::awaitable<absl::Status> PartitionLog::Flush(IoQueue& queue) { return RunFlush(queue, /*is_of_sealed=*/false); }

asio::awaitable<absl::Status> PartitionLog::FlushSealed(IoQueue& queue) {
  return RunFlush(queue, /*is_of_sealed=*/true);
}

asio::awaitable<absl::Status> PartitionLog::RunFlush(IoQueue& queue, bool is_of_sealed) {
  // One flush at a time: files that another flush has marked as synced are not durable before it ends.
  while (is_flushing()) co_await FlushEnded();
  const std::shared_ptr<DirectoryHealth> health = health_;
  const auto flush = std::make_shared<RunningFlush>();
  flush->is_of_sealed = is_of_sealed;
  flush_ = flush;
  to_recover_.SetFlushing(ExceedsRecoveryShare());

  absl::Status flushed;
  std::exception_ptr thrown;
  try {
    flushed = co_await FlushAlone(queue.For(log_dir_key()), *flush);
  } catch (...) {
    thrown = std::current_exception();
  }

  // After an exception, files that count as synced may not be durable, and no later flush would sync them.
  if (flush->state == RunningFlush::State::kAbandoned) {
    if (thrown) health->TakeOffline(absl::InternalError("a flush was broken off by an exception"));
    flush->End();
  } else {
    if (thrown) FailAsBrokenOff("cannot flush");
    EndFlush();
  }
  if (thrown) std::rethrow_exception(thrown);
  co_return flushed;
}

bool PartitionLog::AbandonFlush() {
  if (!is_flushing()) return false;
  if (flush_->state != RunningFlush::State::kSyncs) {
    flush_->state = RunningFlush::State::kMustStop;
    return false;
  }
  flush_->state = RunningFlush::State::kAbandoned;
  abandoned_flush_ = flush_;
  EndFlush();
  return true;
}

void PartitionLog::EndFlush() {
  flush_.reset();
  to_recover_.SetFlushing(false);
  NotifyFlushEnded();
}

void PartitionLog::NotifyFlushEnded() {
  // Destroyed after each use: the next caller that waits may be on another thread.
  if (const auto ended = std::exchange(flush_ended_, nullptr)) ended->NotifyAll();
}

asio::awaitable<void> PartitionLog::FlushEnded() {
  if (flush_ended_ == nullptr) flush_ended_ = std::make_unique<AsyncEvent>(co_await asio::this_coro::executor);
  co_await flush_ended_->Wait();
}

// After an error the caller must not use the log: the flush may have been abandoned.
asio::awaitable<absl::Status> PartitionLog::SyncRound(IoQueue& queue, RunningFlush& flush, FlushRound& round) {
  if (flush.state == RunningFlush::State::kMustStop) co_return AbandonedFlushError();
  flush.state = RunningFlush::State::kSyncs;
  const absl::Status synced = co_await round.Sync(queue);
  if (flush.state == RunningFlush::State::kAbandoned) co_return AbandonedFlushError();
  flush.state = RunningFlush::State::kUsesLog;
  co_return FinishRound(round, synced);
}

// Saves a copy of the epochs, and then begins a round. Appends wait only for the second part. The round ends before any
// epoch that was added meanwhile, so that the recovery point passes no unsaved epoch.
asio::awaitable<absl::Status> PartitionLog::SaveEpochsAndBegin(IoQueue& queue, RunningFlush& flush, FlushRound& round) {
  std::optional<OpenedAhead> of_sealed;
  if (flush.is_of_sealed) of_sealed = co_await OpenAhead(queue);

  for (bool has_saved = false;;) {
    std::shared_ptr<FlushRound> of_epochs;
    std::shared_ptr<DeferredCall> write;
    const auto begin = [&]() -> absl::Status {
      if (flush.state == RunningFlush::State::kMustStop) return AbandonedFlushError();
      if (epochs_->trimmed()) SLIP_RETURN_IF_ERROR(epochs_->Save());  // must be durable before the next append
      if (epochs_->unsaved() && !has_saved) {
        of_epochs = std::make_shared<FlushRound>(EmptyRound());
        write = epochs_->DeferWrite([of_epochs](std::unique_ptr<File> file) { of_epochs->files = {std::move(file)}; });
        return absl::OkStatus();
      }

      SLIP_RETURN_IF_ERROR(Usable());
      const Offset end_max = epochs_->unsaved() ? epochs_->copy_end() : log_end_offset_;
      SLIP_ASSIGN_OR_RETURN(round, BeginRound(end_max, of_sealed ? &*of_sealed : nullptr));
      return absl::OkStatus();
    };
    absl::Status status = co_await WithFiles(queue, begin);
    if (!status.ok() || write == nullptr) co_return status;

    status = co_await write->MakeOn(queue);
    if (status.ok()) status = co_await SyncRound(queue, flush, *of_epochs);
    if (!status.ok()) co_return status;

    const absl::StatusOr<bool> renamed = co_await epochs_->RenameCopy(queue);
    if (!renamed.ok()) co_return renamed.status();
    has_saved = *renamed;
    names_unsynced_ = true;
  }
}

asio::awaitable<absl::Status> PartitionLog::FlushAlone(IoQueue& queue, RunningFlush& flush) {
  while (is_syncing_records_) co_await FlushEnded();  // the next round of SyncUpTo waits for this flush
  SLIP_CO_RETURN_IF_ERROR(Usable());
  // Taken first and saved last: the state may hold only once a truncation before it is durable.
  const bool saves_tombstones = tombstones_due_ && !flush.is_of_sealed;
  const TombstoneState tombstones = tombstones_;
  const Offset end = log_end_offset_;

  for (bool is_done = false; !is_done;) {
    FlushRound round;  // holds the files: a truncation may remove their segments before the fsyncs are done
    absl::Status status = co_await SaveEpochsAndBegin(queue, flush, round);
    if (!status.ok()) co_return status;

    if (flush.state == RunningFlush::State::kMustStop) stopped_round_ = std::make_unique<FlushRound>(round);
    status = co_await SyncRound(queue, flush, round);
    if (status.ok() && !round.snapshot.empty()) status = co_await KeepSnapshotOf(queue, round);
    if (!status.ok()) co_return status;
    is_done = round.is_last || round.end > end || (round.is_of_sealed && !HasUnflushedSealed());
  }
  if (!saves_tombstones) co_return absl::OkStatus();
  co_return co_await SaveTombstones(queue, tombstones);
}

absl::Status PartitionLog::FlushBlocking() {
  SLIP_CHECK(!is_flushing() && !is_syncing_records_);
  SLIP_RETURN_IF_ERROR(CheckNoPausedWork());
  SLIP_RETURN_IF_ERROR(Usable());
  SLIP_RETURN_IF_ERROR(epochs_->Save());

  // To wait for an abandoned flush could block the thread that it needs. A sync of the file system covers its files,
  // or else an fsync of each file of the log.
  const bool covers_abandoned = abandoned_flush_ != nullptr && !abandoned_flush_->has_ended();
  if (covers_abandoned && file_system_ == nullptr) {
    SLIP_ASSIGN_OR_RETURN(file_system_, io_.Open(directory_, OpenMode::kDirectory));
  }
  const bool needs_syncfs = covers_abandoned && HonoursSyncfs(*file_system_);
  if (covers_abandoned && !needs_syncfs) {
    const absl::Status synced = SyncEachFile(io_, directory_);
    if (absl::IsUnavailable(synced)) return FinishRound(EmptyRound(), synced);  // fails the log (INV-20)
    SLIP_RETURN_IF_ERROR(synced);
  }

  for (;;) {
    SLIP_ASSIGN_OR_RETURN(FlushRound round, BeginRound(log_end_offset_));
    if (needs_syncfs) round.file_system = file_system_;
    SLIP_RETURN_IF_ERROR(FinishRound(round, round.SyncBlocking()));
    if (!round.is_last) continue;

    if (!round.snapshot.empty()) BeginNamingSnapshotOf(round);
    return FinishNamingSnapshot();
  }
}

// True in the usual case: only the active segment has new records, and its file is open.
bool PartitionLog::CanSyncWithoutOpening() {
  if (journaled_ != nullptr && journaled_->MustOpen(active())) return false;
  return !has_paused_work_ && !segment_names_unsynced_ && active().is_open() &&
         FirstToFlush(synced_offset()) + 1 == segments_.size();
}

asio::awaitable<absl::Status> PartitionLog::SyncRecords(IoQueue& queue) {
  is_syncing_records_ = true;
  const bool takes_turn = !CanSyncWithoutOpening();
  FlushRound round;
  const auto begin = [&]() -> absl::Status {
    SLIP_RETURN_IF_ERROR(Usable());
    SLIP_ASSIGN_OR_RETURN(round, BeginRecordsRound(takes_turn));
    return absl::OkStatus();
  };

  absl::Status synced;
  std::exception_ptr thrown;
  try {
    if (journaled_ != nullptr) journaled_->journal().NoteSyncOfFiles();
    if (takes_turn) {
      synced = co_await WithFiles(queue, begin);
    } else {
      synced = begin();
    }
    if (synced.ok()) {
      synced = co_await round.Sync(queue.For(log_dir_key()));
      synced = FinishRound(round, synced);
    }
  } catch (...) {
    thrown = std::current_exception();
  }

  is_syncing_records_ = false;
  NotifyFlushEnded();
  if (!thrown) co_return synced;
  FailAsBrokenOff("cannot flush");  // as in Flush
  std::rethrow_exception(thrown);
}

// The entry must continue what is durable, and a running round of records is not yet.
std::optional<uint64_t> PartitionLog::AddJournalEntry() {
  if (journaled_ == nullptr || is_syncing_records_) return std::nullopt;
  return journaled_->AddEntry(topic_id_.value_or(Uuid{}), log_end_offset_);
}

absl::Status PartitionLog::ForgetJournalEntries() {
  if (journaled_ == nullptr) return absl::OkStatus();
  return FailUnlessOk(JournaledLog::Forget(std::array{journaled_.get()}), "cannot end its entries in the journal");
}

asio::awaitable<absl::Status> PartitionLog::FlushUpTo(IoQueue& queue, Offset offset) {
  return FlushUntil(queue, offset, &PartitionLog::recovery_point, &PartitionLog::Flush);
}

asio::awaitable<absl::Status> PartitionLog::SyncUpTo(IoQueue& queue, Offset offset) {
  return FlushUntil(queue, offset, &PartitionLog::synced_offset, &PartitionLog::SyncRecords);
}

asio::awaitable<absl::Status> PartitionLog::FlushUntil(IoQueue& queue, Offset offset,
                                                       Offset (PartitionLog::*durable_end)() const,
                                                       asio::awaitable<absl::Status> (PartitionLog::*flush)(IoQueue&)) {
  SLIP_CHECK_LE(offset.value, log_end_offset_.value);
  const std::shared_ptr<AwaitedWork> awaited = awaited_work_;
  const WorkMark::Running running = awaited->flushes.Begin();

  const uint64_t truncations = truncations_.value();
  for (;;) {
    // Checked first: other records may have been appended up to `offset` after the truncation, and be durable.
    if (truncations != truncations_.value())
      co_return absl::AbortedError(absl::StrCat(partition_.ToString(), ": truncated"));
    if ((this->*durable_end)() >= offset) co_return absl::OkStatus();
    SLIP_CO_RETURN_IF_ERROR(Usable());

    if (const auto write = flush == &PartitionLog::SyncRecords ? AddJournalEntry() : std::nullopt) {
      const Offset end = log_end_offset_;
      const absl::Status committed = co_await journaled_->journal().Commit(queue.For(log_dir_key()), *write);
      SLIP_CO_RETURN_IF_ERROR(FailUnlessOk(committed, "cannot flush"));
      if (truncations == truncations_.value()) synced_offset_ = std::max(synced_offset_, end);
      continue;
    }

    if (is_flushing() || is_syncing_records_) {
      co_await FlushEnded();
      continue;
    }
    const absl::Status flushed = co_await std::invoke(flush, this, queue);
    if (!flushed.ok()) co_return flushed;
  }
}

}  // namespace slipstream
