#include "log/io/log_writer.h"

#include <absl/container/inlined_vector.h>

#include <exception>
#include <utility>

#include "log/base/async_event.h"
#include "log/io/threaded_queue.h"

namespace slipstream {

// Once it is closed, only the writer's thread uses `writes`, until `ended` is notified.
struct LogWriter::Round {
  explicit Round(const asio::any_io_executor& executor) : ended(executor) {}

  absl::InlinedVector<FileWrite, 16> writes;
  AsyncEvent ended;
};

LogWriter::LogWriter(size_t write_now_bytes_max, IoQueue* shared) : IoQueue(write_now_bytes_max), shared_(shared) {
  ServeClients();
}

asio::awaitable<absl::Status> LogWriter::Write(File& file, ByteSpan bytes, FilePosition at, WriteHint hint) {
  if (shared_ != nullptr && hint != WriteHint::kCached) return shared_->Write(file, bytes, at, hint);
  return WriteInRound({.file = &file, .bytes = bytes, .at = at});
}

asio::awaitable<absl::Status> LogWriter::WriteInRound(FileWrite write) {
  co_await WriteAll(std::span(&write, 1));
  co_return write.result;
}

// The first caller of a round takes it to the writer.
asio::awaitable<void> LogWriter::WriteAll(std::span<FileWrite> writes) {
  std::shared_ptr<Round> round = open_;
  const bool is_first = round == nullptr;
  if (is_first) round = std::make_shared<Round>(co_await asio::this_coro::executor);
  size_t place = round->writes.size();
  round->writes.insert(round->writes.end(), writes.begin(), writes.end());

  if (is_first) {
    co_await RunRound(round);
  } else {
    co_await round->ended.Wait();
  }
  for (FileWrite& write : writes) write.result = std::move(round->writes[place++].result);
}

asio::awaitable<void> LogWriter::RunRound(std::shared_ptr<Round> round) {
  const auto write_all = [&writes = round->writes] {
    for (FileWrite& write : writes) write.result = write.file->WriteAt(write.bytes, write.at);
    return absl::OkStatus();
  };

  open_ = round;
  std::exception_ptr thrown;
  try {
    co_await LetOthersRun();
    open_ = nullptr;
    if (closed_rounds_++ == 0) last_progress_ = std::chrono::steady_clock::now();
    (void)co_await OnDiskThread(write_all, writer_);
  } catch (...) {
    // The other callers must not wait for ever. A status without a message needs no memory.
    thrown = std::current_exception();
    for (FileWrite& write : round->writes) write.result = absl::ResourceExhaustedError("");
  }

  if (open_ == round) {
    open_ = nullptr;
  } else {
    --closed_rounds_;
    last_progress_ = std::chrono::steady_clock::now();
  }
  round->ended.NotifyAll();
  if (thrown) std::rethrow_exception(thrown);
}

std::chrono::nanoseconds LogWriter::TimeWithoutProgress() const {
  return closed_rounds_ == 0 ? std::chrono::nanoseconds(0) : std::chrono::steady_clock::now() - last_progress_;
}

asio::awaitable<absl::Status> LogWriter::WriteDirect(File& file, DirectParts parts, FilePosition at) {
  if (shared_ != nullptr) return shared_->WriteDirect(file, parts, at);
  return DoBlocking([&file, parts, at] { return file.WriteDirectAt(parts, at); });
}

asio::awaitable<absl::Status> LogWriter::Sync(File& file) {
  if (shared_ != nullptr) return shared_->Sync(file);
  return DoBlocking([&file] { return file.Sync(); });
}

asio::awaitable<absl::Status> LogWriter::SyncAll(std::span<const std::shared_ptr<File>> files) {
  return SyncTogether(*this, files);
}

asio::awaitable<absl::Status> LogWriter::DoBlocking(std::function<absl::Status()> work) {
  if (shared_ != nullptr) return shared_->DoBlocking(std::move(work));
  return OnDiskThread(std::move(work), disk_threads_);
}

}  // namespace slipstream
