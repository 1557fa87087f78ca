#include "log/io/threaded_queue.h"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <boost/asio/co_spawn.hpp>

#include <exception>
#include <utility>

#include "log/base/async_event.h"
#include "log/io/disk_threads.h"

namespace slipstream {

// A file system in memory never waits for a disk, and has no direct writes. Another thread would do the same copy, but
// from another core's cache and after two wake-ups: a catch-up into tmpfs took 0.87 CPU-seconds per GB that way, and
// takes 0.77 this way. The bound keeps the other lanes of the thread from waiting more than about 2 ms.
bool ShouldWriteInline(const File& file, size_t bytes, WriteHint hint) {
  constexpr size_t kInMemoryBytesMax = 4 << 20;
  if (hint == WriteHint::kCached && bytes <= kWriteNowBytesMax) return true;
  struct statfs system {};
  return bytes <= kInMemoryBytesMax && ::fstatfs(file.descriptor(), &system) == 0 && system.f_type == TMPFS_MAGIC;
}

ThreadedIoQueue::ThreadedIoQueue() : IoQueue(kWriteNowBytesMax) {}

asio::awaitable<absl::Status> ThreadedIoQueue::Write(File& file, ByteSpan bytes, FilePosition at, WriteHint hint) {
  // Producers wait for such a write, and fsyncs may have taken all disk threads. The copy takes about a millisecond.
  constexpr size_t kCachedBytesMax = 1 << 20;
  const bool is_awaited = hint == WriteHint::kCached && bytes.size() <= kCachedBytesMax;
  if (is_awaited || ShouldWriteInline(file, bytes.size(), hint)) co_return file.WriteAt(bytes, at);
  co_return co_await OnDiskThread([&] { return file.WriteAt(bytes, at); });
}

asio::awaitable<absl::Status> ThreadedIoQueue::WriteDirect(File& file, DirectParts parts, FilePosition at) {
  co_return co_await OnDiskThread([&] { return file.WriteDirectAt(parts, at); });
}

asio::awaitable<absl::Status> ThreadedIoQueue::Sync(File& file) {
  co_return co_await OnDiskThread([&] { return file.Sync(); });
}

asio::awaitable<absl::Status> ThreadedIoQueue::SyncAll(std::span<const std::shared_ptr<File>> files) {
  co_return co_await SyncTogether(*this, files);
}

asio::awaitable<absl::Status> ThreadedIoQueue::DoBlocking(std::function<absl::Status()> work) {
  co_return co_await OnDiskThread(std::move(work));
}

asio::awaitable<absl::Status> SyncTogether(IoQueue& queue, std::span<const std::shared_ptr<File>> files) {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  AsyncEvent one_ended(executor);
  size_t running = 0;
  absl::Status synced;
  std::exception_ptr thrown;
  for (const std::shared_ptr<File>& file : files) {
    ++running;
    asio::co_spawn(executor, queue.Sync(*file), [&](const std::exception_ptr& error, absl::Status status) {
      if (error) thrown = error;
      synced.Update(std::move(status));
      --running;
      one_ended.NotifyAll();
    });
  }
  while (running > 0) co_await one_ended.Wait();
  if (thrown) std::rethrow_exception(thrown);
  co_return synced;
}

}  // namespace slipstream
