#include "tools/verify/ahead/leader_connections.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

#include "log/base/check.h"

namespace slipstream {
namespace {

// One response is compared, one waits and one arrives. Added connections keep no memory: they are slow anyway.
constexpr size_t kFramesOfFirst = 3;

}  // namespace

LeaderConnections::LeaderConnections(asio::io_context& io, Connect connect, std::function<void()> on_free)
    : io_(io), connect_(std::move(connect)), on_free_(std::move(on_free)), first_(connect_(kFramesOfFirst)) {
  slots_.push_back({first_, State::kFree});
  // Even one partition can use all connections. ReadAhead bounds the memory, so the number of brokers does not matter.
  load_.partitions = LinkWidth::kConnectionsMax;
}

size_t LeaderConnections::free_connections() const {
  return static_cast<size_t>(std::ranges::count(slots_, State::kFree, &Slot::state));
}

asio::awaitable<LeaderConnections::Outcome> LeaderConnections::Fetch(FetchExchange& exchange, bool by_id) {
  CountWaiting();
  const auto slot = std::ranges::find(slots_, State::kFree, &Slot::state);
  SLIP_CHECK(slot != slots_.end());
  slot->state = State::kFetching;
  return FetchOn(shared_from_this(), slot->connection, exchange, by_id);
}

asio::awaitable<LeaderConnections::Outcome> LeaderConnections::FetchOn(
    [[maybe_unused]] std::shared_ptr<LeaderConnections> self, Shared connection, FetchExchange& exchange, bool by_id) {
  const absl::Status fetched = co_await connection->Fetch(exchange, by_id);
  if (!Release(connection, !fetched.ok())) co_return Outcome::kConnectionLost;
  if (!fetched.ok()) co_return Outcome::kFailed;
  is_throttled_ = exchange.response.throttle_time_ms > 0;
  for (const FetchableTopicResponse& topic : exchange.response.responses)
    for (const PartitionData& data : topic.partitions) load_.bytes += data.records.bytes.size();
  co_return Outcome::kReceived;
}

asio::awaitable<void> LeaderConnections::Open([[maybe_unused]] std::shared_ptr<LeaderConnections> self,
                                              Shared connection) {
  co_await asio::post(io_, asio::use_awaitable);  // Adjust must end before the slots change
  const absl::StatusOr<bool> opened = co_await connection->broker().SupportsTopicIds();
  if (Release(connection, !opened.ok()) && !closed_) on_free_();
}

bool LeaderConnections::Release(const Shared& connection, bool has_failed) {
  CountWaiting();
  const auto slot = std::ranges::find(slots_, connection, &Slot::connection);
  slot->state = State::kFree;
  if (!has_failed || connection == first_) return true;
  connection->broker().Close();
  slots_.erase(slot);
  load_.is_refused = true;
  return false;
}

void LeaderConnections::CountWaiting() {
  const auto now = std::chrono::steady_clock::now();
  const auto passed = now - std::exchange(counted_until_, now);
  if (!is_throttled_) load_.waited += passed * std::ranges::count(slots_, State::kFetching, &Slot::state);
}

void LeaderConnections::Adjust() {
  CountWaiting();
  const size_t wanted = width_.Decide(load_, counted_until_);
  load_.bytes = 0;
  load_.waited = {};
  load_.is_refused = false;
  while (slots_.size() < wanted &&
         std::cmp_less(std::ranges::count(slots_, State::kOpening, &Slot::state), LinkWidth::kStepConnections)) {
    slots_.push_back({connect_(0), State::kOpening});
    asio::co_spawn(io_, Open(shared_from_this(), slots_.back().connection), RethrowException{});
  }
  for (size_t i = slots_.size() - 1; i > 0 && slots_.size() > wanted; --i) {
    if (slots_[i].state != State::kFree) continue;
    slots_[i].connection->broker().Close();
    slots_.erase(slots_.begin() + static_cast<ptrdiff_t>(i));
  }
}

void LeaderConnections::Close() {
  closed_ = true;
  for (const Slot& slot : slots_) slot.connection->broker().Close();
}

}  // namespace slipstream
