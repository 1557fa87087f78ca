// An IoQueue on io_uring. One ring per thread, created and used on that thread only. The ring's eventfd is registered
// with the thread's io_context, so the thread waits for sockets and files in one place.
//
// Steps of one write:
//   1. It takes a slot, and its request is queued.
//   2. One submit, posted to the io_context, sends all requests that were queued by then.
//   3. The eventfd wakes the drain loop; that is only a hint.
//   4. The drain loop takes all completions out of the ring.
//   5. Only then does it resume their callers, which may queue more.
// If the kernel refuses a request without trying it, for example near a limit of threads, a disk thread does the work.
#pragma once

#include <boost/asio/posix/stream_descriptor.hpp>

#include <memory>
#include <vector>

#include "log/base/async_event.h"
#include "log/io/file_io.h"
#include "log/io/ring_request.h"

namespace slipstream {

class IoRing final : public IoQueue {
 public:
  // kUnavailable: the kernel refuses io_uring; use ThreadedIoQueue then. `operations_max`: how many operations may be
  // in flight; further callers wait. REQUIRES: `io` runs on this thread and outlives the ring.
  static absl::StatusOr<std::unique_ptr<IoRing>> Create(asio::io_context& io, unsigned operations_max = 64);
  ~IoRing() override;  // REQUIRES: no operation in flight
  IoRing(const IoRing&) = delete;
  IoRing& operator=(const IoRing&) = delete;

  asio::awaitable<absl::Status> Write(File& file, ByteSpan bytes, FilePosition at, WriteHint hint) override;
  asio::awaitable<absl::Status> WriteDirect(File& file, DirectParts parts, FilePosition at) override;
  asio::awaitable<absl::Status> Allocate(File& file, uint64_t size) override;
  asio::awaitable<absl::Status> Sync(File& file) override;
  asio::awaitable<absl::Status> SyncAll(std::span<const std::shared_ptr<File>> files) override;
  asio::awaitable<absl::Status> DoBlocking(std::function<absl::Status()> work) override;
  asio::awaitable<absl::Status> Remove(FileIo& io, const std::filesystem::path& path) override;

 private:
  struct Operation;

  IoRing(asio::io_context& io, unsigned operations_max);
  asio::awaitable<int> Run(RingRequest prepared);  // returns the request's result: bytes, or -errno
  void PostSubmit();
  asio::awaitable<void> DrainCompletions(std::shared_ptr<const bool> alive);
  void ResumeCompleted();

  asio::io_context& io_;
  io_uring ring_{};
  asio::posix::stream_descriptor eventfd_;
  AsyncEvent slot_free_;
  std::vector<std::unique_ptr<Operation>> operations_;  // all slots; their number is fixed
  std::vector<Operation*> free_;       // the slots that no caller holds; while it is empty, callers wait for slot_free_
  std::vector<Operation*> completed_;  // reused between drains
  bool submit_posted_ = false;         // at most one submit waits in the io_context
  // False once the ring is destroyed: handlers that it has posted to the io_context may run later.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  bool uncached_writes_ = true;  // false once the file system has refused RWF_DONTCACHE
};

// Returns an IoRing if the kernel allows one, else a ThreadedIoQueue.
std::unique_ptr<IoQueue> MakeIoQueue(asio::io_context& io);

}  // namespace slipstream
