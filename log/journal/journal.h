// The journal of a log dir. One synced write makes the new batches of all its logs durable, where each log would need
// an fsync of its own. The segments stay the log, and only a start after a crash reads the journal (journal_replay.h).
// The rules: log/README.md, section 8.
#pragma once

#include <absl/status/status.h>

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <thread>
#include <vector>

#include "log/base/asio.h"
#include "log/base/clock.h"
#include "log/dir/directory_health.h"
#include "log/io/aligned_buffer.h"
#include "log/io/file_io.h"
#include "log/journal/journal_format.h"

namespace slipstream {

class PacedLog;
class WriteBackPacer;

struct JournalOptions {
  JournalLayout layout = {.ring_bytes = 128 << 20, .write_bytes_max = 4 << 20};  // the ring is smaller on a small disk
  size_t entry_bytes_max = 256 << 10;  // more is not written twice: the log syncs its files
  uint32_t syncs_to_begin = 250;       // the file is made once logs have synced their files so often in 10 seconds
  bool has_thread = true;              // false: a simulation calls Step
};

// The entries that one log has made since its last change of history, such as a truncation. Only Journal uses it.
class JournalHistory {
 public:
  explicit JournalHistory(const PacedLog* paced) : paced_(paced) {}

 private:
  friend class Journal;
  enum class State {
    kPassed,  // no entry counts
    kCounts,
    kForgetting,  // the next mark names it
    kForgotten,
  };

  const PacedLog* const paced_;  // only compared; may be nullptr
  std::mutex sync_mutex_;        // two fsyncs of one descriptor would share a write error

  // The journal's mutex guards all below.
  State state_ = State::kPassed;
  uint32_t id_ = 0;
  std::shared_ptr<File> unsynced_;  // nullptr: the log's files have all entries durably
  uint64_t oldest_unsynced_ = 0;    // the position of a write
  uint64_t newest_ = 0;             // the same
  Offset end_;                      // of the newest entry
};

// Shared by the logs of a log dir. Thread-safe. A failed write counts as a failed fsync: the log dir goes offline.
class Journal {
 public:
  // `pacer` may be nullptr. REQUIRES: `io` and `clock` live until Stop has returned; no earlier journal is left.
  static std::shared_ptr<Journal> Create(FileIo& io, std::filesystem::path log_dir,
                                         std::shared_ptr<DirectoryHealth> health, std::shared_ptr<WriteBackPacer> pacer,
                                         Clock& clock, const JournalOptions& options);
  ~Journal() { Stop(); }
  Journal(const Journal&) = delete;
  Journal& operator=(const Journal&) = delete;

  const JournalOptions& options() const { return options_; }
  bool is_ready() const { return is_ready_.load(std::memory_order_acquire); }  // false: it has no file yet
  void NoteSyncOfFiles();                                                      // somebody has waited for one

  // Adds an entry whose batches end at `end`, and returns the position of its write. nullopt: there is no room.
  // REQUIRES: is_ready(). All before the entry is durable, or in earlier entries of the history, and so is the name of
  // the segment. `segment` is a descriptor for this journal alone, opened before the batches were written: Linux then
  // reports their write errors to it, even if another fsync has reported them.
  std::optional<uint64_t> Add(const std::shared_ptr<JournalHistory>& history, JournalEntry entry, Offset end,
                              const std::shared_ptr<File>& segment);
  // Returns once that write is durable.
  asio::awaitable<absl::Status> Commit(IoQueue& queue, uint64_t position);
  // Notes that the log's files are durable below `end`.
  void Release(JournalHistory& history, Offset end);
  // Syncs what the entries of these histories cover, and then makes it durable that they do not count. Blocking.
  // REQUIRES: they get no more entries.
  absl::Status Forget(std::span<const std::shared_ptr<JournalHistory>> histories);

  // Does the next piece of background work: makes the file, syncs one log, or moves the mark past the synced entries.
  // Returns true if more is due at once. Blocking; one caller at a time.
  bool Step();
  void Stop();  // ends the background work. One caller at a time
  // Syncs what the entries cover, and removes the journal. If the log dir is offline, the journal stays. Blocking.
  // REQUIRES: no log is used any more.
  absl::Status Close();

 private:
  struct Waiters;
  struct WaitersOfWrite {
    const IoQueue* queue = nullptr;
    uint64_t position = 0;
    std::weak_ptr<Waiters> waiters;
  };

  Journal(FileIo& io, std::filesystem::path log_dir, std::shared_ptr<DirectoryHealth> health,
          std::shared_ptr<WriteBackPacer> pacer, Clock& clock, const JournalOptions& options);

  std::shared_ptr<Waiters> FindWaiters(const IoQueue& queue, uint64_t position);
  absl::Status WriteUpTo(uint64_t position);
  void WriteOpenBuffer(std::unique_lock<std::mutex>& lock);
  absl::Status WriteBlocks(ByteSpan blocks, FilePosition at);
  bool IsFilling() const { return durable_end_ - mark_.position > layout_.ring_bytes / 3; }  // REQUIRES: mutex_ is held

  // In journal_background.cc.
  bool IsInherited() const;  // see WriteBackPacer
  void Run();
  void MakeFileIfThereIsRoom();
  absl::Status MakeFile();
  std::vector<std::shared_ptr<JournalHistory>> ListUnsynced();
  absl::Status SyncFileOf(JournalHistory& history);
  absl::Status WriteMark();  // REQUIRES: mark_mutex_ is held

  FileIo& io_;
  const std::filesystem::path log_dir_;
  const std::shared_ptr<DirectoryHealth> health_;
  const std::shared_ptr<WriteBackPacer> pacer_;
  Clock& clock_;
  const JournalOptions options_;
  const pid_t process_;

  // These do not change once it is ready.
  std::atomic<bool> is_ready_ = false;
  JournalLayout layout_;
  uint64_t generation_ = 0;
  std::unique_ptr<File> file_;

  std::vector<std::shared_ptr<JournalHistory>> to_sync_;  // before the next mark; only Step uses it
  std::atomic<bool> is_wanted_ = false, is_stopped_ = false;
  std::mutex mark_mutex_;  // held while a mark is written; taken before mutex_

  std::mutex mutex_;  // guards all below
  std::condition_variable write_ended_, has_work_;
  // Invariant: mark_.position <= durable_end_ <= open_position_ <= mark_.position + layout_.ring_bytes.
  JournalMark mark_;  // the durable one
  uint64_t durable_end_ = 0;
  uint64_t open_position_ = 0;  // of the write that takes entries
  size_t open_bytes_ = JournalWrite::kHeaderBytes;
  std::unique_ptr<AlignedBuffer> open_buffer_, other_buffer_;
  bool is_writing_ = false;
  std::vector<std::shared_ptr<JournalHistory>> histories_;  // those that are not passed
  uint32_t last_history_ = 0;
  std::vector<WaitersOfWrite> waiters_;
  Clock::TimePoint counting_since_;
  uint32_t syncs_of_files_ = 0;
  std::thread thread_;
};

}  // namespace slipstream
