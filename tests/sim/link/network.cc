#include "tests/sim/link/network.h"

#include <boost/asio/error.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <span>
#include <utility>

#include "log/base/bytes.h"
#include "tests/sim/serve_frame.h"

namespace slipstream::link_sim {

// A connection: the bytes that are under way in both directions.
class Pipe {
 public:
  explicit Pipe(asio::io_context& io) : news(io.get_executor()) {}

  void Close() {
    is_closed = true;
    news.NotifyAll();
  }
  // Returns the size of the first request; 0: there is none, or only its beginning.
  size_t FirstRequestBytes() const {
    if (requests.size() < sizeof(int32_t)) return 0;
    const size_t bytes = sizeof(int32_t) + static_cast<size_t>(ReadBigEndian<int32_t>(requests, 0));
    return bytes <= requests.size() ? bytes : 0;
  }

  std::vector<std::byte> requests, responses;
  bool is_closed = false;  // both sides notice it at once
  AsyncEvent news;
};

namespace {

std::vector<std::byte> TakeFirst(std::vector<std::byte>& bytes, size_t count) {
  const auto end = bytes.begin() + static_cast<ptrdiff_t>(count);
  std::vector<std::byte> first(bytes.begin(), end);
  bytes.erase(bytes.begin(), end);
  return first;
}

class PipeEnd final : public ByteStream {
 public:
  PipeEnd(std::shared_ptr<Pipe> pipe, const SimNetwork::Host& client) : pipe_(std::move(pipe)), client_(client) {}
  ~PipeEnd() override { pipe_->Close(); }

  asio::awaitable<IoResult> Read(std::span<std::byte> bytes) override {
    const std::shared_ptr<Pipe> pipe = pipe_;
    while (!pipe->is_closed && pipe->responses.size() < bytes.size()) co_await pipe->news.Wait();
    if (pipe->is_closed) co_return IoResult{asio::error::eof, 0};
    std::ranges::copy(TakeFirst(pipe->responses, bytes.size()), bytes.begin());
    co_return IoResult{boost::system::error_code(), bytes.size()};
  }

  asio::awaitable<IoResult> Write(std::span<const asio::const_buffer> pieces) override {
    if (pipe_->is_closed || client_.is_dead()) co_return IoResult{asio::error::broken_pipe, 0};
    for (const asio::const_buffer& piece : pieces) {
      const auto* const begin = static_cast<const std::byte*>(piece.data());
      pipe_->requests.insert(pipe_->requests.end(), begin, begin + piece.size());
    }
    pipe_->news.NotifyAll();
    co_return IoResult{boost::system::error_code(), asio::buffer_size(pieces)};
  }

  void Close() override { pipe_->Close(); }

 private:
  const std::shared_ptr<Pipe> pipe_;
  const SimNetwork::Host& client_;
};

}  // namespace

asio::awaitable<void> Sleep(asio::io_context& io, Ms duration) {
  asio::steady_timer timer(io, duration);
  (void)co_await timer.async_wait(kAwait);
}

absl::StatusOr<std::unique_ptr<ByteStream>> SimNetwork::Host::Connect(const Endpoint& broker) {
  const auto server = network_.listening_.find(broker.host);
  if (is_dead() || server == network_.listening_.end() || server->second->is_dead())
    return absl::UnavailableError("connection refused");
  auto pipe = std::make_shared<Pipe>(network_.io_);
  for (Host* const host : {this, server->second}) {
    std::erase_if(host->pipes_, [](const std::weak_ptr<Pipe>& each) { return each.expired(); });
    host->pipes_.push_back(pipe);
  }
  network_.serving_.Spawn(network_.Serve(pipe, *this, *server->second));
  return std::make_unique<PipeEnd>(std::move(pipe), *this);
}

void SimNetwork::Host::Listen(const std::string& name, RequestHandler& handler) {
  handler_ = &handler;
  network_.listening_[name] = this;
}

void SimNetwork::Host::Kill() {
  is_killed_ = true;
  for (const std::weak_ptr<Pipe>& each : pipes_)
    if (const std::shared_ptr<Pipe> pipe = each.lock()) pipe->Close();
}

asio::awaitable<bool> SimNetwork::Carry(Pipe& pipe) {
  const bool is_slow = has_faults_ && random_.Chance(faults_.slow);
  // Without a delay, endless requests could keep the clock from advancing.
  co_await Sleep(io_, random_.Wait(Ms(1), is_slow ? faults_.slow_max : faults_.delay_max));
  if (!has_faults_ || !random_.Chance(faults_.lost)) co_return true;
  if (random_.Chance({1, 2})) pipe.Close();
  co_return false;
}

asio::awaitable<void> SimNetwork::Serve(std::shared_ptr<Pipe> pipe, Host& client, Host& server) {
  for (;;) {
    while (pipe->FirstRequestBytes() == 0 && !pipe->is_closed) co_await pipe->news.Wait();
    if (pipe->FirstRequestBytes() == 0) co_return;
    std::vector<std::byte> request = TakeFirst(pipe->requests, pipe->FirstRequestBytes());
    if (!co_await Carry(*pipe)) co_return;
    client.on_request();
    if (server.is_dead()) co_return pipe->Close();
    ++server.serving_;
    const auto response = co_await sim::ServeFrame(*server.handler_, std::move(request), kListener);
    --server.serving_;
    client.on_request();
    if (!response.ok() || server.is_dead()) co_return pipe->Close();
    if (pipe->is_closed) co_return;
    if (!co_await Carry(*pipe)) co_return;
    pipe->responses.insert(pipe->responses.end(), response->begin(), response->end());
    pipe->news.NotifyAll();
  }
}

}  // namespace slipstream::link_sim
