#include "tools/kraft/requests/broker_relay.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

// Kafka closes connections that have been idle for connections.max.idle.ms, 10 minutes by default. A request that meets
// that moment is lost.
constexpr std::chrono::seconds kIdleMax{30};
// The largest request of Kafka's tools has some ten thousand partitions.
constexpr size_t kForwardedBytesMax = 16 << 20;

}  // namespace

absl::Status CheckRelayedSize(ApiKey api, ByteSpan body) {
  if (body.size() <= kForwardedBytesMax) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(ApiKeyName(api), " request has ", body.size(),
                                                   " bytes, but this broker forwards at most ", kForwardedBytesMax,
                                                   " bytes"));
}

BrokerRelay::BrokerRelay(TaskGroup& owner, ClientConfig client) : tasks_(owner), client_(std::move(client)) {
  tasks_.OnCancel([this] {
    for (const Idle& idle : idle_) idle.connection->Close();
  });
}

void BrokerRelay::SetBrokers(std::vector<Endpoint> brokers) {
  brokers_ = std::move(brokers);
  std::erase_if(idle_, [this](const Idle& idle) {
    return std::ranges::find(brokers_, idle.connection->endpoint()) == brokers_.end();
  });
}

asio::awaitable<absl::StatusOr<std::shared_ptr<Connection>>> BrokerRelay::BorrowConnection() {
  const auto too_old = std::chrono::steady_clock::now() - kIdleMax;
  std::erase_if(idle_, [&](const Idle& idle) { return idle.since < too_old || !idle.connection->IsUsable(); });
  if (!idle_.empty()) {
    std::shared_ptr<Connection> connection = std::move(idle_.back().connection);
    idle_.pop_back();
    co_return connection;
  }
  absl::Status last = absl::UnavailableError("no other Kafka broker is alive");
  for (const Endpoint& broker : std::vector<Endpoint>(brokers_)) {
    const std::shared_ptr<Connection> connection = Connection::Create(tasks_.io().get_executor(), broker, client_);
    last = co_await connection->Open();
    if (last.ok()) co_return connection;
  }
  co_return last;
}

asio::awaitable<absl::Status> BrokerRelay::Forward(RequestHeader header, ByteSpan body, EncodedFrame& frame) {
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> broker, co_await BorrowConnection());
  if (tasks_.cancelled()) co_return absl::CancelledError("closed");
  const absl::Status forwarded = co_await broker->Forward(header, body, frame);
  if (forwarded.ok()) GiveBack(broker);
  co_return forwarded;
}

}  // namespace slipstream
