// ServerConnection: sending records from their files.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <cerrno>
#include <memory>

#include "log/io/disk_threads.h"
#include "log/status.h"
#include "session/own_sockets.h"
#include "session/server_connection.h"

namespace slipstream {
namespace {

// The most that one call sends. Other connections get their turn between two calls.
constexpr size_t kSendFileBytes = 1 << 20;
constexpr size_t kCopyBytes = 128 << 10;

// Reads a part of a file into the page cache on another thread: here a read from the disk would hold up all clients.
asio::awaitable<absl::Status> Cache(File& file, FilePosition at, uint64_t bytes) {
  co_return co_await OnDiskThread([&] { return file.Cache(at, bytes); });
}

}  // namespace

asio::awaitable<absl::Status> ServerConnection::SendRegion(const FileRegion& region, bool more_follows) {
  if (!region.in_memory.empty()) co_return co_await SendBytes(region.in_memory, more_follows);
  const int file = region.file->descriptor();
  if (file < 0 || tls_ != nullptr) co_return co_await SendCopied(region, more_follows);
  auto at = static_cast<off_t>(region.position.value);
  uint64_t left = region.bytes;
  while (left > 0) {
    const uint64_t part = std::min<uint64_t>(left, kSendFileBytes);
    const FilePosition next{static_cast<uint64_t>(at)};
    if (!region.file->IsCached(next, part)) SLIP_CO_RETURN_IF_ERROR(co_await Cache(*region.file, next, part));
    const ssize_t sent = SendFileWithoutSignal(socket_.native_handle(), file, at, part);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0 && errno != EAGAIN) co_return LostWhileSending({errno, boost::system::system_category()});
    // The response's size is already sent, so the connection has to be closed (LOG-152).
    if (sent == 0)
      co_return absl::DataLossError(absl::StrCat(region.file->path().string(), ": ends at byte ", at, ", ", left,
                                                 " bytes before what was to be sent"));
    if (sent > 0) left -= static_cast<uint64_t>(sent);
    if (left == 0) break;
    const absl::Status writable = co_await WaitWritable();
    if (!writable.ok()) co_return writable;
  }
  co_return absl::OkStatus();
}

// For files without a descriptor, such as those of a simulated disk, and for TLS.
asio::awaitable<absl::Status> ServerConnection::SendCopied(const FileRegion& region, bool more_follows) {
  const size_t copy_bytes = std::min<uint64_t>(region.bytes, kCopyBytes);
  const auto copy = std::make_unique_for_overwrite<std::byte[]>(copy_bytes);
  for (uint64_t done = 0; done < region.bytes;) {
    const std::span<std::byte> part = {copy.get(), std::min<uint64_t>(region.bytes - done, copy_bytes)};
    const FilePosition next = region.position + done;
    if (!region.file->IsCached(next, part.size())) {
      const uint64_t ahead = std::min<uint64_t>(region.bytes - done, kSendFileBytes);
      SLIP_CO_RETURN_IF_ERROR(co_await Cache(*region.file, next, ahead));
    }
    const absl::StatusOr<size_t> read = region.file->ReadAt(part, next);
    if (!read.ok()) co_return read.status();
    if (*read < part.size())
      co_return absl::DataLossError(absl::StrCat(region.file->path().string(), ": shorter than what was to be sent"));
    done += part.size();
    const absl::Status sent = co_await SendBytes(part, more_follows || done < region.bytes);
    if (!sent.ok()) co_return sent;
  }
  co_return absl::OkStatus();
}

}  // namespace slipstream
