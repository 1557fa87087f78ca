#include "tests/sim/cluster/network.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <deque>

#include "tests/sim/cluster/process.h"

namespace slipstream::cluster {

void Caller::Close() {
  closed_ = true;
  for (PendingCall* call : calls_) call->caller->Interrupt();
}

void Network::Heal() {
  healed_ = true;
  cut_.clear();
  unreached_.reset();
}

bool Network::Loses(int32_t from, int32_t to) {
  if (from == to) return false;
  return cut_.contains({from, to}) || (!healed_ && random_.Chance(options_.lost));
}

std::chrono::milliseconds Network::Delay(const PendingCall& call) {
  if (call.from == call.to) return std::chrono::milliseconds(0);
  return random_.WaitUpTo(call.to_controller_or_back && !healed_ ? options_.controller_delay_max : options_.delay_max);
}

asio::awaitable<absl::StatusOr<Frame>> Network::Call(Caller& caller, int32_t to, uint64_t process, Frame request,
                                                     bool slow) {
  if (caller.closed()) co_return absl::CancelledError("closed");
  auto call = std::make_shared<PendingCall>();
  call->request = std::move(request);
  call->from = caller.node_;
  call->to = to;
  call->to_controller_or_back = slow;
  call->process = process;
  InterruptibleSleep sleep(co_await asio::this_coro::executor, scheduler_.clock());
  call->caller = &sleep;
  caller.calls_.push_back(call.get());
  const bool is_blocked = !slow && call->from != kClient && unreached_[static_cast<size_t>(to)];
  if (!is_blocked && !Loses(call->from, to))
    scheduler_.After(
        Delay(*call), [this, call] { Arrive(call); }, call->both_ends());
  if (slow && call->from == Process::kController && to != call->from && !healed_ && random_.Chance(options_.repeated) &&
      !Loses(call->from, to)) {
    // Often soon: what matters is what else is on its way.
    const bool is_soon = random_.Chance({2, 3});
    scheduler_.After(random_.WaitUpTo(is_soon ? options_.controller_delay_max : options_.request_timeout),
                     [this, call] { Arrive(call); });
  }
  co_await sleep.For(options_.request_timeout);
  call->caller = nullptr;
  std::erase(caller.calls_, call.get());
  if (caller.closed()) co_return absl::CancelledError("closed");
  if (call->response) co_return std::move(*call->response);
  co_return absl::DeadlineExceededError("no response");
}

void Network::Send(int32_t from, int32_t to, std::function<void()> arrive) {
  if (Loses(from, to)) return;
  const sim::Scheduler::NodeSet receiver = 1u << to;
  if (!healed_ && random_.Chance(options_.repeated)) {
    const bool is_soon = random_.Chance({2, 3});
    scheduler_.After(random_.WaitUpTo(is_soon ? options_.controller_delay_max : options_.request_timeout), arrive,
                     receiver);
  }
  scheduler_.After(random_.WaitUpTo(healed_ ? options_.delay_max : options_.controller_delay_max), std::move(arrive),
                   receiver);
}

void Network::Arrive(std::shared_ptr<PendingCall> call) {
  const auto [process, number] = find_(call->to);
  if (process == nullptr || number != call->process) {
    End(call, absl::UnavailableError("connection refused"));
  } else {
    process->Serve(std::move(call));
  }
}

void Network::Respond(std::shared_ptr<PendingCall> call, absl::StatusOr<Frame> response) {
  if (Loses(call->to, call->from)) return;
  // Behind a pointer, because g++ 16 takes the move of a captured StatusOr for a read of uninitialized memory.
  auto arrive = [this, call, response = std::make_shared<absl::StatusOr<Frame>>(std::move(response))] {
    if (!cut_.contains({call->to, call->from})) End(call, std::move(*response));
  };
  scheduler_.After(Delay(*call), std::move(arrive), call->sender());
}

void Network::End(const std::shared_ptr<PendingCall>& call, absl::StatusOr<Frame> response) {
  if (call->caller == nullptr || call->response) return;
  call->response = std::move(response);
  call->caller->Interrupt();
}

namespace {

// Sends a request once its response is read: a broker handles the requests of a connection one by one anyway.
class Stream final : public ByteStream {
 public:
  Stream(Network& network, int32_t node, int32_t to)
      : network_(network), to_(to), process_(network.ProcessOn(to)), caller_(node) {}

  asio::awaitable<IoResult> Read(std::span<std::byte> bytes) override {
    while (received_.size() < bytes.size()) {
      if (caller_.closed() || requests_.empty()) co_return IoResult{asio::error::eof, 0};
      Frame request = std::move(requests_.front());
      requests_.pop_front();
      const absl::StatusOr<Frame> response =
          co_await network_.Call(caller_, to_, process_, std::move(request), /*slow=*/true);
      if (!response.ok()) caller_.Close();
      if (!response.ok()) co_return IoResult{asio::error::connection_reset, 0};
      received_.insert(received_.end(), response->begin(), response->end());
    }
    const auto end = received_.begin() + static_cast<ptrdiff_t>(bytes.size());
    std::copy(received_.begin(), end, bytes.begin());
    received_.erase(received_.begin(), end);
    co_return IoResult{boost::system::error_code(), bytes.size()};
  }

  asio::awaitable<IoResult> Write(std::span<const asio::const_buffer> pieces) override {
    Frame& request = requests_.emplace_back();
    for (const asio::const_buffer& piece : pieces) {
      const auto* const begin = static_cast<const std::byte*>(piece.data());
      request.insert(request.end(), begin, begin + piece.size());
    }
    co_return IoResult{boost::system::error_code(), request.size()};
  }

  void Close() override { caller_.Close(); }

 private:
  Network& network_;
  const int32_t to_;
  const uint64_t process_;
  Caller caller_;
  std::deque<Frame> requests_;
  Frame received_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ByteStream>> ControllerNetwork::Connect(const Endpoint& broker) {
  return std::make_unique<Stream>(network_, node_, broker.port);
}

}  // namespace slipstream::cluster
