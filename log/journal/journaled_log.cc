#include "log/journal/journaled_log.h"

#include <atomic>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "log/io/disk_call.h"
#include "log/io/open_files.h"
#include "log/segment/segment.h"

namespace slipstream {
namespace {

constexpr size_t kKeptForEntriesMax = 32 << 20;  // by all logs of the process; beyond that they sync their files
constexpr size_t kKeptCapacityMax = 1024;

std::atomic<size_t> kept_for_entries = 0;

}  // namespace

bool JournaledLog::MustOpen(const Segment& active) const { return journal_->is_ready() && segment_id_ != active.id(); }

void JournaledLog::Open(FileIo& io, const Segment& active) {
  Pause();
  segment_id_ = active.id();
  segment_base_ = active.base_offset();
  if (!active.is_open() || NearsOpenFilesLimit(active.open_file()->descriptor())) return;

  std::shared_ptr<File> file = io.Open(active.path(), OpenMode::kRead).value_or(nullptr);
  if (file != nullptr && !NearsOpenFilesLimit(file->descriptor())) file_ = std::move(file);
}

void JournaledLog::ContinueAfter(const Segment& active) {
  DropBatches();
  if (file_ != nullptr && segment_id_ == active.id()) batches_at_ = FilePosition{active.size_bytes()};
}

void JournaledLog::OnAppended(const Segment& active, ByteSpan batches) {
  if (!batches_at_) return;
  const size_t bytes = batches_.size() + batches.size();
  const bool continues = active.id() == segment_id_ && batches_at_->value + bytes == active.size_bytes();
  if (!continues || !active.WritesToPageCache() || bytes > journal_->options().entry_bytes_max) return DropBatches();
  if (kept_for_entries > kKeptForEntriesMax) return DropBatches();

  try {
    batches_.append(AsText(batches).data(), batches.size());
    kept_for_entries += batches.size();
  } catch (const std::bad_alloc&) {  // the append has succeeded all the same
    DropBatches();
  }
}

std::optional<uint64_t> JournaledLog::AddEntry(Uuid topic_id, Offset end) {
  if (batches_.empty()) return last_write_;
  if (history_ == nullptr) history_ = std::make_shared<JournalHistory>(paced_);

  const JournalEntry entry{.directory = directory_,
                           .topic_id = topic_id,
                           .segment = segment_base_,
                           .at = *batches_at_,
                           .batches = AsBytes(batches_)};
  last_write_ = journal_->Add(history_, entry, end, file_);
  if (!last_write_) return std::nullopt;

  batches_at_ = *batches_at_ + batches_.size();
  ClearBatches();
  return last_write_;
}

void JournaledLog::ClearBatches() {
  kept_for_entries -= batches_.size();
  batches_.clear();
  if (batches_.capacity() > kKeptCapacityMax) std::string().swap(batches_);
}

void JournaledLog::OnFilesSynced(Offset end) {
  if (history_ != nullptr) journal_->Release(*history_, end);
}

void JournaledLog::DropBatches() {
  batches_at_.reset();
  ClearBatches();
  last_write_.reset();
}

void JournaledLog::Pause() {
  DropBatches();
  segment_id_.reset();
  file_.reset();
}

absl::Status JournaledLog::Forget(std::span<JournaledLog* const> logs) {
  std::vector<std::shared_ptr<JournalHistory>> histories;
  for (JournaledLog* log : logs) {
    log->Pause();
    if (log->history_ != nullptr) histories.push_back(log->history_);
  }
  if (histories.empty()) return absl::OkStatus();

  SLIP_RETURN_IF_ERROR(CallDisk([&] { return logs.front()->journal_->Forget(histories); }));
  for (JournaledLog* log : logs) log->history_.reset();
  return absl::OkStatus();
}

}  // namespace slipstream
