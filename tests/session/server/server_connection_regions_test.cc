// Records that are sent from files, while other clients want something too.
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include <atomic>
#include <future>
#include <thread>

#include "session/server/server.h"
#include "session/wire/messages/metadata.h"
#include "tests/support/run.h"
#include "tests/support/temp_dir.h"
#include "tests/support/wrapped_file.h"

namespace slipstream {
namespace {

using asio::ip::tcp;

constexpr size_t kRegionBytes = 3 << 20;
constexpr int32_t kWantsRecords = 1, kWantsNothing = 2;

// A file on a disk that does not answer before the test says so.
class ColdFile final : public WrappedFile {
 public:
  using WrappedFile::WrappedFile;
  bool IsCached(FilePosition at, uint64_t bytes) override { return at.value + bytes <= cached; }
  absl::Status Cache(FilePosition at, uint64_t bytes) override {
    asked = true;
    may_read.get_future().wait();
    read_on = std::this_thread::get_id();
    cached = kRegionBytes;
    return WrappedFile::Cache(at, bytes);
  }

  std::promise<void> may_read;
  std::atomic<bool> asked = false;
  std::atomic<uint64_t> cached = 0;
  std::thread::id read_on;
};

class RegionsHandler final : public RequestHandler {
 public:
  asio::awaitable<absl::Status> Handle(RequestHeader header, std::span<std::byte>, WaitingClient&,
                                       ServerResponse& response) override {
    const uint64_t bytes = header.correlation_id == kWantsRecords ? kRegionBytes : 0;
    AppendBigEndian(response.frame.bytes, static_cast<int32_t>(4 + bytes));
    AppendBigEndian(response.frame.bytes, header.correlation_id);
    if (bytes == 0) co_return absl::OkStatus();
    response.frame.splices.push_back({.offset = response.frame.bytes.size(), .index = 0, .length = bytes, .bytes = {}});
    response.regions.push_back({.file = file, .position = {0}, .bytes = bytes});
    co_return absl::OkStatus();
  }
  std::shared_ptr<ColdFile> file;
};

asio::awaitable<size_t> Ask(asio::io_context& io, uint16_t port, int32_t id) {
  tcp::socket socket(io);
  const auto [connected] = co_await socket.async_connect({asio::ip::address_v4::loopback(), port}, kAwait);
  EXPECT_FALSE(connected);
  const std::vector<std::byte> request = EncodeRequest(MetadataRequest(), 0, id, "test").bytes;
  co_await asio::async_write(socket, asio::buffer(request), kAwait);
  std::vector<std::byte> size(4);
  co_await asio::async_read(socket, asio::buffer(size), kAwait);
  std::vector<std::byte> response(static_cast<size_t>(ReadBigEndian<int32_t>(size, 0)));
  const auto [error, read] = co_await asio::async_read(socket, asio::buffer(response), kAwait);
  EXPECT_FALSE(error) << error.message();
  co_return read;
}

TEST(ServerConnectionRegionsTest, AReadFromTheDiskHoldsUpNoOtherClient) {
  TempDir dir;
  RegionsHandler handler;
  auto file = SystemFileIo().Open(dir.path() / "records", OpenMode::kCreateNew);
  ASSERT_TRUE(file.ok() && (*file)->Truncate(kRegionBytes).ok());
  handler.file = std::make_shared<ColdFile>(*std::move(file));
  asio::io_context io;
  const auto server = Server::Bind(io, {"127.0.0.1", 0}, {}, handler);
  ASSERT_TRUE(server.ok() && (*server)->Start().ok());
  size_t records = 0, other = 0;
  const uint16_t port = (*server)->endpoint().port;
  asio::co_spawn(io, Ask(io, port, kWantsRecords), [&](std::exception_ptr, size_t read) { records = read; });
  RunUntil(io, [&] { return handler.file->asked.load(); });
  asio::co_spawn(io, Ask(io, port, kWantsNothing), [&](std::exception_ptr, size_t read) { other = read; });
  RunUntil(io, [&] { return other > 0; });
  EXPECT_EQ(records, 0u);
  handler.file->may_read.set_value();
  RunUntil(io, [&] { return records > 0; });
  EXPECT_EQ(records, 4 + kRegionBytes);
  EXPECT_NE(handler.file->read_on, std::this_thread::get_id());
  bool stopped = false;
  asio::co_spawn(io, (*server)->Stop(), [&](std::exception_ptr) { stopped = true; });
  RunUntil(io, [&] { return stopped; });
  io.poll();
}

}  // namespace
}  // namespace slipstream
