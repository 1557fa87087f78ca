// A Server with a scripted handler, and clients that send it bytes.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include <atomic>
#include <map>
#include <new>

#include "log/base/async_event.h"
#include "session/server/network_threads.h"
#include "session/server/server.h"
#include "session/wire/messages/metadata.h"
#include "tests/support/certificates.h"
#include "tests/support/memory_io.h"
#include "tests/support/run.h"
#include "tests/support/temp_dir.h"

namespace slipstream {

using asio::ip::tcp;

inline std::vector<std::byte> Counting(size_t size) {
  std::vector<std::byte> bytes(size);
  for (size_t i = 0; i < size; ++i) bytes[i] = static_cast<std::byte>(i * 7 + i / 256);
  return bytes;
}

// Answers with the correlation id and, between two marks, whatever file regions the test has put aside for it.
class ScriptedHandler final : public RequestHandler {
 public:
  struct Script {
    absl::Status status;
    bool silent = false;
    bool throws = false;
    bool parked = false;   // until Release
    bool watches = false;  // until the client leaves
    std::vector<FileRegion> regions;
  };

  explicit ScriptedHandler(asio::io_context& io) : released_(io.get_executor()) {}

  asio::awaitable<absl::Status> Handle(RequestHeader header, std::span<std::byte> body, WaitingClient& client,
                                       ServerResponse& answer) override {
    handled.push_back(header.correlation_id);
    last_body.assign(body.begin(), body.end());
    Script& script = scripts[header.correlation_id];
    ++running;
    if (script.watches) {
      client.Watch([this, id = header.correlation_id] {
        left.push_back(id);
        Release(id);
      });
    }
    while (script.parked) co_await released_.Wait();
    client.Unwatch();
    --running;
    if (script.throws) throw std::bad_alloc();
    if (!script.status.ok() || script.silent) co_return script.status;
    std::vector<std::byte>& bytes = answer.frame.bytes;
    uint64_t size = 6;
    for (const FileRegion& region : script.regions) size += region.bytes;
    AppendBigEndian(bytes, static_cast<int32_t>(size));
    AppendBigEndian(bytes, header.correlation_id);
    bytes.push_back(std::byte{'<'});
    for (const FileRegion& region : script.regions) {
      answer.frame.splices.push_back(
          {.offset = bytes.size(), .index = answer.frame.splices.size(), .length = region.bytes, .bytes = {}});
      answer.regions.push_back(region);
    }
    bytes.push_back(std::byte{'>'});
    co_return absl::OkStatus();
  }

  asio::awaitable<std::unique_ptr<PreparedRequest>> Prepare(const RequestHeader&, ByteSpan) const override {
    ++on_network_threads;
    co_return nullptr;
  }

  void Release(int32_t correlation_id) {
    scripts[correlation_id].parked = false;
    released_.NotifyAll();
  }

  std::map<int32_t, Script> scripts;
  std::vector<int32_t> handled, left;
  std::vector<std::byte> last_body;
  int running = 0;
  mutable std::atomic<int> on_network_threads = 0;  // requests

 private:
  AsyncEvent released_;
};

// The smallest request the header reader knows, followed by `body`.
inline std::vector<std::byte> Frame(int32_t correlation_id, ByteSpan body = {}) {
  MetadataRequest request;
  std::vector<std::byte> frame = EncodeRequest(request, 0, correlation_id, "test").bytes;
  frame.insert(frame.end(), body.begin(), body.end());
  WriteBigEndian(std::span(frame), 0, static_cast<int32_t>(frame.size() - 4));
  return frame;
}

class ServerTest : public ::testing::Test {
 public:
  void Start(ServerConfig config = {}) {
    config.threads = threads_;
    config.on_error = [this](const absl::Status& status) { errors_.push_back(status); };
    auto server = Server::Bind(io_, {"127.0.0.1", 0}, std::move(config), handler_);
    ASSERT_TRUE(server.ok()) << server.status();
    server_ = *std::move(server);
    ASSERT_TRUE(server_->Start().ok());
  }
  // Lets the server run beside the test's coroutine until that is done, then stops the server.
  void Run(asio::awaitable<void> test) {
    bool done = false;
    asio::co_spawn(io_, std::move(test), [&](std::exception_ptr error) {
      if (error) std::rethrow_exception(error);
      asio::co_spawn(io_, server_->Stop(), [&](std::exception_ptr) { done = true; });
    });
    RunUntil(io_, [&] { return done; });
    io_.poll();  // ends what the server has left
  }

  asio::awaitable<tcp::socket> Connect() {
    tcp::socket socket(io_);
    auto [error] = co_await socket.async_connect({asio::ip::address_v4::loopback(), server_->endpoint().port}, kAwait);
    EXPECT_FALSE(error) << error.message();
    co_return socket;
  }
  asio::awaitable<void> Write(tcp::socket& socket, std::vector<std::byte> bytes) {
    auto [error, written] = co_await asio::async_write(socket, asio::buffer(bytes), kAwait);
    EXPECT_FALSE(error) << error.message();
  }
  // What follows an answer's size; empty when the server closed instead.
  asio::awaitable<std::vector<std::byte>> ReadAnswer(tcp::socket& socket) {
    std::vector<std::byte> size(4);
    auto [size_error, size_read] = co_await asio::async_read(socket, asio::buffer(size), kAwait);
    if (size_error) co_return std::vector<std::byte>{};
    std::vector<std::byte> answer(static_cast<size_t>(ReadBigEndian<int32_t>(size, 0)));
    auto [error, read] = co_await asio::async_read(socket, asio::buffer(answer), kAwait);
    if (error) co_return std::vector<std::byte>{};
    co_return answer;
  }
  asio::awaitable<int32_t> ReadCorrelationId(tcp::socket& socket) {
    const std::vector<std::byte> answer = co_await ReadAnswer(socket);
    co_return answer.size() < 4 ? -1 : ReadBigEndian<int32_t>(answer, 0);
  }
  asio::awaitable<bool> ClosedByServer(tcp::socket& socket) {
    const std::vector<std::byte> answer = co_await ReadAnswer(socket);
    co_return answer.empty();
  }
  asio::awaitable<void> ExpectRefused(std::vector<std::byte> bytes) {
    tcp::socket socket = co_await Connect();
    co_await Write(socket, std::move(bytes));
    const bool closed = co_await ClosedByServer(socket);
    EXPECT_TRUE(closed);
  }
  // A file with `content` and the region of it from `from` on.
  FileRegion Region(FileIo& io, const std::filesystem::path& path, ByteSpan content, uint64_t from, uint64_t bytes) {
    auto file = io.Open(path, OpenMode::kCreateNew);
    EXPECT_TRUE(file.ok() && (*file)->WriteAt(content, {0}).ok());
    return {.file = std::shared_ptr<File>(*std::move(file)), .position = {from}, .bytes = bytes};
  }
  void ExpectSpliced(const std::vector<std::byte>& answer, std::vector<ByteSpan> parts) {
    std::vector<std::byte> expected{std::byte{'<'}};
    for (const ByteSpan part : parts) expected.insert(expected.end(), part.begin(), part.end());
    expected.push_back(std::byte{'>'});
    ASSERT_GE(answer.size(), 4u);
    EXPECT_TRUE(std::ranges::equal(ByteSpan(answer).subspan(4), expected));
  }

  asio::io_context io_;
  ScriptedHandler handler_{io_};
  std::vector<absl::Status> errors_;
  std::shared_ptr<NetworkThreads> threads_;  // set it before Start
  std::unique_ptr<Server> server_;
};

}  // namespace slipstream
