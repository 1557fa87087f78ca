// ServerConnection: sending responses with records. Small pieces are copied together and leave in one send. Large
// ones go from their files with sendfile.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/io/disk_threads.h"
#include "session/own_sockets.h"
#include "session/server/server_connection.h"

namespace slipstream {
namespace {

// The most that one call sends. Other connections get their turn between two calls.
constexpr size_t kSendFileBytes = 1 << 20;
constexpr size_t kCopyBytes = 128 << 10;
// Up to this size a copy costs less than the system calls and the TCP segment of a piece that is sent alone.
constexpr size_t kGatheredPieceBytesMax = 32 << 10;

// The pieces of a response in their order: parts of its frame, and the records between them.
class ResponsePieces {
 public:
  explicit ResponsePieces(const ServerResponse& response) : response_(response) {}

  bool has_more() const { return at_ < response_.frame.bytes.size() || splice_ < response_.frame.splices.size(); }
  size_t regions_taken() const { return region_; }

  // The piece is valid until the next call. REQUIRES: has_more().
  const FileRegion& Next() {
    const EncodedFrame& frame = response_.frame;
    const size_t end = splice_ < frame.splices.size() ? frame.splices[splice_].offset : frame.bytes.size();
    if (const size_t begin = std::exchange(at_, end); begin < end)
      return InMemory(ByteSpan(frame.bytes).subspan(begin, end - begin));

    const Splice& splice = frame.splices[splice_++];
    if (!splice.bytes.empty()) return InMemory(splice.bytes);
    SLIP_CHECK_LT(region_, response_.regions.size());
    SLIP_CHECK_EQ(response_.regions[region_].bytes, splice.length);
    return response_.regions[region_++];
  }

 private:
  const FileRegion& InMemory(ByteSpan bytes) {
    in_memory_.bytes = bytes.size();
    in_memory_.in_memory = bytes;
    return in_memory_;
  }

  const ServerResponse& response_;
  size_t at_ = 0, splice_ = 0, region_ = 0;
  FileRegion in_memory_;
};

// Reads a part of a file into the page cache on another thread: here a read from the disk would hold up all clients.
asio::awaitable<absl::Status> Cache(File& file, FilePosition at, uint64_t bytes) {
  co_return co_await OnDiskThread([&] { return file.Cache(at, bytes); });
}

// Call it after each read of a region. Other records may lie in its place now, and the client must not get a complete
// response with those. Pages that sendfile has already queued can still change; only the client's CRC check sees that.
absl::Status CheckNotTruncated(const FileRegion& region) {
  if (!region.truncation.was_truncated()) return absl::OkStatus();
  return absl::AbortedError(
      absl::StrCat(region.file->path().string(), " was truncated while it was sent; the client will fetch again"));
}

}  // namespace

asio::awaitable<absl::Status> ServerConnection::SendSpliced(const ServerResponse& response) {
  ResponsePieces pieces(response);
  while (pieces.has_more()) {
    const FileRegion& piece = pieces.Next();
    const bool is_gathered = Gather(piece);
    if (is_gathered && pieces.has_more() && gathered_.size() < kCopyBytes) continue;

    absl::Status sent = co_await SendBytes(gathered_, pieces.has_more() || !is_gathered);
    gathered_.clear();
    if (sent.ok() && !is_gathered) sent = co_await SendRegion(piece, pieces.has_more());
    if (!sent.ok()) co_return sent;
  }
  SLIP_CHECK_EQ(pieces.regions_taken(), response.regions.size());
  co_return absl::OkStatus();
}

bool ServerConnection::Gather(const FileRegion& piece) {
  if (piece.bytes > kGatheredPieceBytesMax) return false;
  if (piece.in_memory.size() == piece.bytes) {
    gathered_.insert(gathered_.end(), piece.in_memory.begin(), piece.in_memory.end());
    return true;
  }

  const size_t before = gathered_.size();
  gathered_.resize(before + piece.bytes);
  const std::optional<size_t> read = piece.file->ReadCachedAt(std::span(gathered_).subspan(before), piece.position);
  if (read == piece.bytes && !piece.truncation.was_truncated()) return true;
  gathered_.resize(before);
  return false;
}

asio::awaitable<absl::Status> ServerConnection::SendRegion(const FileRegion& region, bool more_follows) {
  if (!region.in_memory.empty()) co_return co_await SendBytes(region.in_memory, more_follows);
  const int file = region.file->descriptor();
  if (file < 0 || tls_ != nullptr) co_return co_await SendCopied(region, 0, more_follows);
  auto at = static_cast<off_t>(region.position.value);
  uint64_t left = region.bytes - (more_follows ? 0 : 1);  // the last byte of a response leaves after the last check
  while (left > 0) {
    const uint64_t part = std::min<uint64_t>(left, kSendFileBytes);
    const FilePosition next{static_cast<uint64_t>(at)};
    if (!region.file->IsCached(next, part)) SLIP_CO_RETURN_IF_ERROR(co_await Cache(*region.file, next, part));
    const ssize_t sent = SendFileWithoutSignal(socket_.native_handle(), file, at, part);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0 && errno != EAGAIN) co_return LostWhileSending({errno, boost::system::system_category()});
    SLIP_CO_RETURN_IF_ERROR(CheckNotTruncated(region));
    // The response's size is already sent, so the connection has to be closed (LOG-152).
    if (sent == 0)
      co_return absl::DataLossError(absl::StrCat(region.file->path().string(), ": ends at byte ", at, ", ", left,
                                                 " bytes before the end of the records being sent"));
    if (sent > 0) left -= static_cast<uint64_t>(sent);
    if (left == 0) break;
    const absl::Status writable = co_await WaitWritable();
    if (!writable.ok()) co_return writable;
  }
  if (!more_follows) co_return co_await SendCopied(region, region.bytes - 1, more_follows);
  co_return absl::OkStatus();
}

// For files without a descriptor, such as those of a simulated disk, and for TLS.
asio::awaitable<absl::Status> ServerConnection::SendCopied(const FileRegion& region, uint64_t from, bool more_follows) {
  const size_t copy_bytes = std::min<uint64_t>(region.bytes - from, kCopyBytes);
  const auto copy = std::make_unique_for_overwrite<std::byte[]>(copy_bytes);
  for (uint64_t done = from; done < region.bytes;) {
    const std::span<std::byte> part = {copy.get(), std::min<uint64_t>(region.bytes - done, copy_bytes)};
    const FilePosition next = region.position + done;
    if (!region.file->IsCached(next, part.size())) {
      const uint64_t ahead = std::min<uint64_t>(region.bytes - done, kSendFileBytes);
      SLIP_CO_RETURN_IF_ERROR(co_await Cache(*region.file, next, ahead));
    }
    const absl::StatusOr<size_t> read = region.file->ReadAt(part, next);
    if (!read.ok()) co_return read.status();
    SLIP_CO_RETURN_IF_ERROR(CheckNotTruncated(region));
    if (*read < part.size())
      co_return absl::DataLossError(
          absl::StrCat(region.file->path().string(), ": the file ends before the end of the records being sent"));
    done += part.size();
    const absl::Status sent = co_await SendBytes(part, more_follows || done < region.bytes);
    if (!sent.ok()) co_return sent;
  }
  co_return absl::OkStatus();
}

}  // namespace slipstream
