// The IoQueue of one log dir of a broker. A thread of its own copies appends into the page cache.
//
// The writes that are asked for in one turn of the io_context form a round, such as those of one Produce request. A
// round costs one wake-up of the writer, and one of the caller's thread. The writer uses pwrite: on ext4, io_uring
// would pass these writes to another thread again.
#pragma once

#include <chrono>
#include <memory>

#include "log/io/disk_threads.h"
#include "log/io/file_io.h"

namespace slipstream {

// Used on one thread, which serves clients. Threads start when they are first needed.
class LogWriter final : public IoQueue {
 public:
  static constexpr std::chrono::milliseconds kStallMin{5'000};  // a shorter wait for the disk is no stall

  // For one of several log dirs: all operations run on threads of this log dir, so a stalled disk holds up no other.
  LogWriter() : LogWriter(0, nullptr) {}
  // For the only log dir. The caller writes small appends itself, and `shared` does all else. `shared` outlives this.
  explicit LogWriter(IoQueue& shared) : LogWriter(kSmallAppendBytes, &shared) {}

  asio::awaitable<absl::Status> Write(File& file, ByteSpan bytes, FilePosition at, WriteHint hint) override;
  asio::awaitable<void> WriteAll(std::span<FileWrite> writes) override;
  asio::awaitable<absl::Status> WriteDirect(File& file, DirectParts parts, FilePosition at) override;
  asio::awaitable<absl::Status> Sync(File& file) override;
  asio::awaitable<absl::Status> SyncAll(std::span<const std::shared_ptr<File>> files) override;
  asio::awaitable<absl::Status> DoBlocking(std::function<absl::Status()> work) override;

  // Returns how long the writer has been working on its present round; 0: it is idle.
  std::chrono::nanoseconds TimeWithoutProgress() const override;

 private:
  static constexpr size_t kSmallAppendBytes = 8 << 10;  // writing them costs no more than passing them on
  static constexpr size_t kOwnDiskThreadsMax = 16;
  struct Round;

  LogWriter(size_t write_now_bytes_max, IoQueue* shared);
  asio::awaitable<absl::Status> WriteInRound(FileWrite write);
  asio::awaitable<void> RunRound(std::shared_ptr<Round> round);

  IoQueue* const shared_;        // nullptr: disk_threads_ do its work
  std::shared_ptr<Round> open_;  // takes more writes; nullptr: the next write begins a round
  size_t closed_rounds_ = 0;     // at the writer
  std::chrono::steady_clock::time_point last_progress_;
  DiskThreads writer_{1, "writer"};
  DiskThreads disk_threads_{kOwnDiskThreadsMax};
};

}  // namespace slipstream
