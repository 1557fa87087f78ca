#include "fetcher/client/consumer.h"

#include <algorithm>

#include "fetcher/client/fetch_channel.h"
#include "fetcher/threads/fetcher_id.h"

namespace slipstream {
namespace {

// Keeps the channel until it has ended: another one may have taken its place before.
asio::awaitable<void> RunChannel(std::shared_ptr<FetchChannel> channel) { co_await channel->Run(); }

}  // namespace

void Cursor::Seek(const Uuid& topic_id, Offset offset, LeaderEpoch last_epoch) {
  topic_id_ = topic_id;
  Advance(offset, last_epoch);
  is_in_doubt_ = false;
  withdrawn_at_ = std::nullopt;
  if (channel_ != nullptr)
    channel_->Restart(*this);
  else
    broker_ = BrokerId{-1};
}

void Cursor::Withdraw() {
  if (channel_ != nullptr) channel_->Withdraw(*this);
}

Consumer::Consumer(asio::io_context& io, ConsumerConfig config, const ClusterMetadata& metadata, Events& events)
    : io_(io),
      config_(std::move(config)),
      metadata_(metadata),
      events_(events),
      rate_limit_(config_.bytes_per_second, std::chrono::steady_clock::now()),
      names_rack_(config_.follows_rack),
      tasks_(io) {}

bool Consumer::Assign(Cursor& cursor) {
  const std::optional<PartitionLeader> leader = metadata_.LeaderOf(cursor.partition());
  if (closed_ || !leader || !metadata_.brokers.contains(leader->leader)) return false;
  if (cursor.replica_ >= BrokerId{0} && !metadata_.brokers.contains(cursor.replica_)) names_rack_ = false;
  if (!names_rack_ || cursor.replica_ == leader->leader) cursor.replica_ = BrokerId{-1};
  FetchChannel& channel = ChannelTo(cursor.replica_ >= BrokerId{0} ? cursor.replica_ : leader->leader,
                                    FetcherIdOf(cursor.partition(), config_.connections_per_broker));
  if (cursor.channel_ == &channel && cursor.leader_epoch_ == leader->leader_epoch) return true;
  cursor.Withdraw();
  cursor.leader_epoch_ = leader->leader_epoch;
  channel.Add(cursor);
  return true;
}

FetchChannel& Consumer::ChannelTo(BrokerId broker, int32_t number) {
  std::shared_ptr<FetchChannel>& channel = channels_[{broker, number}];
  if (channel != nullptr && channel->endpoint() == metadata_.brokers.at(broker)) return *channel;
  if (channel != nullptr) {
    channel->Close();
    events_.OnMetadataNeeded();  // so that its other cursors are assigned again
  }
  const int64_t channels = static_cast<int64_t>(metadata_.brokers.size()) * config_.connections_per_broker;
  const int64_t bytes = std::min<int64_t>(
      std::max<int64_t>(config_.responses_bytes / channels, config_.response_bytes_min), config_.response_bytes_max);
  const auto frames = static_cast<size_t>(config_.kept_bytes / (bytes * channels) + 1);
  std::unique_ptr<LeaderEndpoint> endpoint =
      config_.connect ? config_.connect(broker)
                      : ConnectForReading(io_, config_.client, metadata_, broker, frames, &names_rack_);
  channel = std::make_shared<FetchChannel>(*this, ReadConnection(std::move(endpoint), config_.mode),
                                           static_cast<int32_t>(bytes));
  tasks_.Spawn(RunChannel(channel));
  return *channel;
}

void Consumer::Close() {
  closed_ = true;
  for (const auto& [broker, channel] : channels_) channel->Close();
}

}  // namespace slipstream
