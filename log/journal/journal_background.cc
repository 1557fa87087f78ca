// Journal: making its file, getting its room back, and removing it.
#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <random>
#include <system_error>
#include <utility>

#include "log/base/block_signals.h"
#include "log/base/kernel_random.h"
#include "log/base/rounding.h"
#include "log/base/status.h"
#include "log/dir/write_back_pacer.h"
#include "log/journal/journal.h"
#include "log/journal/journal_replay.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kSyncsCountedFor{10};
constexpr std::chrono::seconds kEntriesKeptFor{30};  // unless the ring fills sooner; their segments stay open so long
constexpr uint64_t kRingShareOfFree = 16;            // as a fraction: 1/16
constexpr uint64_t kWritesInRingMin = 4;
constexpr uint64_t kFilledAtOnceMax = 1 << 20;

}  // namespace

bool Journal::IsInherited() const { return process_ != ::getpid(); }

void Journal::NoteSyncOfFiles() {
  if (is_wanted_) return;
  const std::lock_guard guard(mutex_);
  if (const Clock::TimePoint now = clock_.Now(); now - counting_since_ > kSyncsCountedFor) {
    counting_since_ = now;
    syncs_of_files_ = 0;
  }
  if (++syncs_of_files_ < options_.syncs_to_begin || is_stopped_ || is_wanted_.exchange(true)) return;

  try {
    if (options_.has_thread) thread_ = std::thread([this] { Run(); });
  } catch (const std::system_error&) {  // without the thread there is no journal, and each log syncs its files
    is_stopped_ = true;
  }
}

void Journal::Run() {
  BlockSignals();
  ::pthread_setname_np(::pthread_self(), "journal");
  while (!is_stopped_ && !health_->offline()) {
    try {
      if (Step()) continue;
    } catch (const std::bad_alloc&) {  // the next step does the same work
    }
    std::unique_lock lock(mutex_);
    has_work_.wait_for(lock, kEntriesKeptFor, [this] { return is_stopped_ || (is_ready() && IsFilling()); });
  }
}

void Journal::Stop() {
  if (IsInherited()) return;
  {
    const std::lock_guard guard(mutex_);
    is_stopped_ = true;
  }
  has_work_.notify_one();
  if (thread_.joinable()) thread_.join();
}

// One fsync runs at a time, which leaves the disk to the writes that somebody waits for.
bool Journal::Step() {
  if (!is_ready()) {
    if (is_wanted_ && !is_stopped_) MakeFileIfThereIsRoom();
    return false;
  }

  if (to_sync_.empty() && !io_.Exists(file_->path())) {  // somebody has removed it, so logs sync their files again
    is_ready_ = false;
    for (const std::shared_ptr<JournalHistory>& history : ListUnsynced()) SyncFileOf(*history).IgnoreError();
    is_stopped_ = true;
    return false;
  }

  if (to_sync_.empty()) to_sync_ = ListUnsynced();
  if (!to_sync_.empty()) {
    if (!SyncFileOf(*to_sync_.back()).ok()) return false;
    to_sync_.pop_back();
    if (!to_sync_.empty()) return true;
  }

  const std::lock_guard one_mark(mark_mutex_);
  WriteMark().IgnoreError();  // the log dir is offline then
  return false;
}

void Journal::MakeFileIfThereIsRoom() {
  const absl::StatusOr<uint64_t> free = io_.FreeBytes(log_dir_);
  layout_ = options_.layout;
  if (free.ok())
    layout_.ring_bytes = std::min(layout_.ring_bytes, RoundDown(*free / kRingShareOfFree, JournalLayout::kBlockBytes));
  if (layout_.ring_bytes < kWritesInRingMin * layout_.write_bytes_max) return;

  if (MakeFile().ok()) return is_ready_.store(true, std::memory_order_release);
  // There is no second try: under a quota, which statvfs does not show, each one would fill the disk.
  is_stopped_ = true;
  file_.reset();
  RemoveJournal(io_, log_dir_).IgnoreError();  // or Close does it
}

// All blocks are written once, so that a later write changes nothing that the file system has to sync. Each piece is
// synced at once: if they piled up in the disk's cache, the next fsync of any log would wait for all of them.
absl::Status Journal::MakeFile() {
  KernelRandom random;
  generation_ = std::uniform_int_distribution<uint64_t>()(random);
  const std::filesystem::path folder = log_dir_ / kJournalFolder, path = folder / JournalFileName(generation_);
  SLIP_RETURN_IF_ERROR(io_.CreateDirectories(folder));
  SLIP_ASSIGN_OR_RETURN(file_, io_.Open(TemporaryOf(path), OpenMode::kCreateNew));
  if (!file_->PrepareDirect()) return absl::UnimplementedError("the file system has no direct writes");

  AlignedBuffer buffer(std::clamp(layout_.write_bytes_max, JournalLayout::kMarkBytes, kFilledAtOnceMax));
  std::ranges::fill(buffer.span(), std::byte{0});
  for (uint64_t at = 0; at < layout_.file_bytes(); at += buffer.capacity()) {
    if (is_stopped_) return absl::CancelledError("stopped");
    const ByteSpan zeros = buffer.span().first(std::min(buffer.capacity(), layout_.file_bytes() - at));
    SLIP_RETURN_IF_ERROR(file_->WriteDurablyAt(zeros, FilePosition{at}));
  }
  JournalMark mark{.layout = layout_};
  for (const uint64_t number : {0, 1}) {
    mark.number = number;
    const ByteSpan blocks = EncodeMark(mark, generation_, buffer.span());
    SLIP_RETURN_IF_ERROR(file_->WriteDirectAt({blocks}, JournalLayout::PlaceOfMark(number)));
  }
  SLIP_RETURN_IF_ERROR(file_->Sync());

  SLIP_RETURN_IF_ERROR(io_.Rename(TemporaryOf(path), path));
  SLIP_RETURN_IF_ERROR(io_.SyncDirectory(folder));
  SLIP_RETURN_IF_ERROR(io_.SyncDirectory(log_dir_));
  SLIP_ASSIGN_OR_RETURN(file_, io_.Open(path, OpenMode::kReadWrite));  // so that errors name it
  if (!file_->PrepareDirect()) return absl::ResourceExhaustedError("no descriptor is left");

  const std::lock_guard guard(mutex_);
  mark_ = mark;
  open_buffer_ = std::make_unique<AlignedBuffer>(layout_.write_bytes_max);
  other_buffer_ = std::make_unique<AlignedBuffer>(layout_.write_bytes_max);
  return absl::OkStatus();
}

std::vector<std::shared_ptr<JournalHistory>> Journal::ListUnsynced() {
  const std::lock_guard guard(mutex_);
  std::vector<std::shared_ptr<JournalHistory>> unsynced = histories_;
  std::erase_if(unsynced, [](const auto& history) { return history->unsynced_ == nullptr; });
  return unsynced;
}

// Batches are in their segment before they are in an entry, so an fsync covers all entries that there are before it.
absl::Status Journal::SyncFileOf(JournalHistory& history) {
  const std::lock_guard one_sync(history.sync_mutex_);
  std::unique_lock lock(mutex_);
  const std::shared_ptr<File> file = history.unsynced_;
  if (file == nullptr) return absl::OkStatus();
  const Offset end = history.end_;
  const uint64_t later_entries_from = open_position_;
  lock.unlock();

  if (const absl::Status synced = file->Sync(); !synced.ok()) health_->TakeOffline(synced);
  if (pacer_ != nullptr && history.paced_ != nullptr) pacer_->WaitForPieceOf(history.paced_);
  SLIP_RETURN_IF_ERROR(health_->cause());

  lock.lock();
  history.oldest_unsynced_ = std::max(history.oldest_unsynced_, later_entries_from);
  lock.unlock();
  Release(history, end);
  return absl::OkStatus();
}

absl::Status Journal::WriteMark() {
  SLIP_RETURN_IF_ERROR(health_->cause());
  std::unique_lock lock(mutex_);
  JournalMark mark{.number = mark_.number + 1, .layout = layout_, .position = durable_end_};
  for (const std::shared_ptr<JournalHistory>& history : histories_)
    if (history->unsynced_ != nullptr) mark.position = std::min(mark.position, history->oldest_unsynced_);

  std::vector<JournalHistory*> forgetting;
  for (const std::shared_ptr<JournalHistory>& history : histories_) {
    if (history->state_ == JournalHistory::State::kCounts) continue;
    if (history->state_ == JournalHistory::State::kForgetting) forgetting.push_back(history.get());
    if (history->newest_ >= mark.position) mark.forgotten.push_back(history->id_);
  }
  if (mark.position == mark_.position && forgetting.empty()) return absl::OkStatus();
  lock.unlock();

  AlignedBuffer buffer(JournalLayout::kMarkBytes);
  const ByteSpan blocks = EncodeMark(mark, generation_, buffer.span());
  SLIP_RETURN_IF_ERROR(WriteBlocks(blocks, JournalLayout::PlaceOfMark(mark.number)));

  lock.lock();
  mark_ = std::move(mark);
  for (JournalHistory* history : forgetting) history->state_ = JournalHistory::State::kForgotten;
  for (const std::shared_ptr<JournalHistory>& history : histories_)
    if (history->newest_ < mark_.position) history->state_ = JournalHistory::State::kPassed;
  std::erase_if(histories_, [](const auto& history) { return history->state_ == JournalHistory::State::kPassed; });
  return absl::OkStatus();
}

absl::Status Journal::Close() {
  Stop();
  if (!is_wanted_) return absl::OkStatus();
  for (const std::shared_ptr<JournalHistory>& history : ListUnsynced()) SLIP_RETURN_IF_ERROR(SyncFileOf(*history));
  SLIP_RETURN_IF_ERROR(health_->cause());

  is_ready_ = false;
  file_.reset();
  return RemoveJournal(io_, log_dir_);
}

}  // namespace slipstream
