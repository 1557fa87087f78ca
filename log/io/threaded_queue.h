// An IoQueue on the process's disk threads, for systems that refuse io_uring: Docker does so by default. Each operation
// costs two changes of thread, some 20 microseconds, which io_uring saves.
#pragma once

#include "log/io/file_io.h"

namespace slipstream {

class ThreadedIoQueue final : public IoQueue {
 public:
  ThreadedIoQueue();

  asio::awaitable<absl::Status> Write(File& file, ByteSpan bytes, FilePosition at, WriteHint hint) override;
  asio::awaitable<absl::Status> WriteDirect(File& file, DirectParts parts, FilePosition at) override;
  asio::awaitable<absl::Status> Sync(File& file) override;
  asio::awaitable<absl::Status> SyncAll(std::span<const std::shared_ptr<File>> files) override;
  asio::awaitable<absl::Status> DoBlocking(std::function<absl::Status()> work) override;
};

// Up to this size a write into the page cache takes less time than waking another thread.
inline constexpr size_t kWriteNowBytesMax = 64 << 10;
// Returns true if the calling thread should write these bytes itself.
bool ShouldWriteInline(const File& file, size_t bytes, WriteHint hint);

// Does SyncAll for queues whose Sync does not block: begins all at once.
asio::awaitable<absl::Status> SyncTogether(IoQueue& queue, std::span<const std::shared_ptr<File>> files);

}  // namespace slipstream
