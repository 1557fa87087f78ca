// IoQueue: what a queue does if it has no better way.
#include "log/base/status.h"
#include "log/io/file_io.h"

namespace slipstream {

asio::awaitable<absl::Status> IoQueue::DoBlocking(std::function<absl::Status()> work) { co_return work(); }

asio::awaitable<void> IoQueue::WriteAll(std::span<FileWrite> writes) {
  for (FileWrite& write : writes) write.result = co_await Write(*write.file, write.bytes, write.at, WriteHint::kCached);
}

asio::awaitable<absl::Status> IoQueue::SyncAll(std::span<const std::shared_ptr<File>> files) {
  absl::Status synced;
  for (const std::shared_ptr<File>& file : files) {
    const absl::Status one = co_await Sync(*file);
    synced.Update(one);
  }
  co_return synced;
}

asio::awaitable<absl::Status> IoQueue::Allocate(File& file, uint64_t size) {
  co_return co_await DoBlocking([&file, size] { return file.Allocate(size); });
}

asio::awaitable<absl::Status> IoQueue::Remove(FileIo& io, const std::filesystem::path& path) {
  co_return co_await DoBlocking([&io, &path] { return io.Remove(path); });
}

asio::awaitable<absl::Status> IoQueue::RemoveTree(FileIo& io, std::filesystem::path directory,
                                                  std::function<bool()> go_on) {
  std::vector<std::string> files;
  const absl::Status listed = co_await DoBlocking([&]() -> absl::Status {
    SLIP_ASSIGN_OR_RETURN(files, io.List(directory, /*directories=*/false));
    return absl::OkStatus();
  });
  if (absl::IsNotFound(listed)) co_return absl::OkStatus();
  if (!listed.ok()) co_return listed;
  for (const std::string& file : files) {
    if (!go_on()) co_return absl::CancelledError("stopped");
    const std::filesystem::path path = directory / file;
    const absl::Status removed = co_await Remove(io, path);
    if (!removed.ok()) co_return removed;
  }
  co_return co_await DoBlocking([&] { return io.RemoveTree(directory); });
}

}  // namespace slipstream
