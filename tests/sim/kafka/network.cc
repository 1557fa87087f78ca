#include "tests/sim/kafka/network.h"

#include <boost/asio/error.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <span>
#include <utility>

#include "log/base/bytes.h"
#include "tests/sim/serve_frame.h"

namespace slipstream::kafka_sim {
namespace {

std::vector<std::byte> TakeFirst(std::vector<std::byte>& bytes, size_t count) {
  const auto end = bytes.begin() + static_cast<ptrdiff_t>(count);
  std::vector<std::byte> first(bytes.begin(), end);
  bytes.erase(bytes.begin(), end);
  return first;
}

// Returns the size of the first frame; 0: there is none, or only its beginning.
size_t FirstFrameBytes(ByteSpan bytes) {
  if (bytes.size() < sizeof(int32_t)) return 0;
  const size_t size = sizeof(int32_t) + static_cast<size_t>(ReadBigEndian<int32_t>(bytes, 0));
  return size <= bytes.size() ? size : 0;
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
      pipe_->unfinished.insert(pipe_->unfinished.end(), begin, begin + piece.size());
    }
    while (const size_t size = FirstFrameBytes(pipe_->unfinished))
      pipe_->requests.push_back({TakeFirst(pipe_->unfinished, size), std::chrono::steady_clock::now()});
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
  if (is_dead()) return absl::UnavailableError("the process is dead");
  const auto server = network_.listening_.find(broker.host);
  if (server == network_.listening_.end() || server->second->is_dead() || server->second->reach_ == Reach::kRefused)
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

void SimNetwork::Host::SetReach(Reach reach) {
  reach_ = reach;
  network_.reach_changed_.NotifyAll();
}

void SimNetwork::Host::Kill() {
  is_killed_ = true;
  for (const std::weak_ptr<Pipe>& each : pipes_)
    if (const std::shared_ptr<Pipe> pipe = each.lock()) pipe->Close();
}

asio::awaitable<bool> SimNetwork::AwaitReach(const Host& server) {
  while (server.reach_ == Reach::kSilent) co_await reach_changed_.Wait();
  co_return server.reach_ == Reach::kOpen;
}

asio::awaitable<void> SimNetwork::Serve(std::shared_ptr<Pipe> pipe, Host& client, Host& server) {
  for (;;) {
    while (pipe->requests.empty() && !pipe->is_closed) co_await pipe->news.Wait();
    if (pipe->requests.empty()) co_return;
    Pipe::Request request = std::move(pipe->requests.front());
    pipe->requests.pop_front();
    if (!co_await transit_.CarryRequest(*pipe, *this)) co_return;
    if (!co_await AwaitReach(server)) co_return pipe->Close();

    client.on_request();
    if (server.is_dead()) co_return pipe->Close();
    arrival_ = {.client = &client, .pipe = pipe.get(), .sent_at = request.sent_at, .is_late = pipe->is_closed};
    ++server.serving_;
    const auto response = co_await sim::ServeFrame(*server.handler_, std::move(request.frame), kListener);
    --server.serving_;
    if (!response.ok()) co_return pipe->Close();
    client.on_request();
    if (server.is_dead()) co_return pipe->Close();

    if (!co_await transit_.CarryResponse(*pipe, *this)) co_return;
    if (!co_await AwaitReach(server)) co_return pipe->Close();
    pipe->responses.insert(pipe->responses.end(), response->begin(), response->end());
    pipe->news.NotifyAll();
  }
}

}  // namespace slipstream::kafka_sim
