#include "fetcher/client/broker_channels.h"

#include <algorithm>
#include <utility>

namespace slipstream {
namespace {

// Keeps the channel until it has ended: its owner drops it when it closes it.
asio::awaitable<void> RunChannel(std::shared_ptr<FetchChannel> channel) { co_await channel->Run(); }

}  // namespace

BrokerChannels::BrokerChannels(Consumer& consumer, BrokerId broker)
    : consumer_(consumer), broker_(broker), pause_(consumer.io_.get_executor()) {
  Open();
}

bool BrokerChannels::Has(const FetchChannel* channel) const {
  return std::ranges::find(channels_, channel, &std::shared_ptr<FetchChannel>::get) != channels_.end();
}

int32_t BrokerChannels::ResponseBytes(int32_t at_most) const {
  const ConsumerConfig& config = consumer_.config_;
  const size_t channels = std::max<size_t>(consumer_.metadata_.brokers.size(), 1) * width_.connections();
  const int64_t share = config.responses_bytes / static_cast<int64_t>(channels);
  return static_cast<int32_t>(std::min<int64_t>(std::max<int64_t>(share, config.response_bytes_min), at_most));
}

void BrokerChannels::Open() {
  const ConsumerConfig& config = consumer_.config_;
  const bool is_first = channels_.empty();
  const int32_t bytes = ResponseBytes(config.response_bytes_max);
  // Only the first channel can be so fast that fresh memory for each response would slow it down.
  const int64_t kept_bytes = is_first ? config.kept_bytes / std::ssize(consumer_.metadata_.brokers) : 0;
  std::unique_ptr<LeaderEndpoint> endpoint =
      config.connect ? config.connect(broker_)
                     : ConnectForReading(consumer_.io_, config.client, consumer_.metadata_, broker_,
                                         static_cast<size_t>(kept_bytes / bytes + 1), &consumer_.names_rack_);
  channels_.push_back(
      std::make_shared<FetchChannel>(consumer_, *this, ReadConnection(std::move(endpoint), config.mode),
                                     is_first ? FetchChannel::Role::kFirst : FetchChannel::Role::kAdded));
  consumer_.tasks_.Spawn(RunChannel(channels_.back()));
}

void BrokerChannels::OnResponse(const FetchChannel& channel, size_t bytes, std::chrono::nanoseconds waited) {
  if (!is_tended_ && !LinkWidth::IsLong(channel.round_trip())) return;
  load_.bytes += bytes;
  load_.waited += waited;
  if (!std::exchange(is_tended_, true)) consumer_.tasks_.Spawn(Tend(shared_from_this()));
}

void BrokerChannels::OnFailure(FetchChannel& channel) {
  load_.is_refused = true;
  for (Cursor* const cursor : channel.Cursors(/*only_behind=*/false)) channel.HandOver(*cursor, first());
  channel.Close();
  std::erase_if(channels_, [&](const auto& each) { return each.get() == &channel; });
}

asio::awaitable<void> BrokerChannels::Tend(std::shared_ptr<BrokerChannels> self) {
  while (!self->closed_) {
    self->Spread();
    co_await self->pause_.For(LinkWidth::kStepPause);
  }
}

void BrokerChannels::Spread() {
  LinkLoad load = std::exchange(load_, {});
  load.is_refused = load.is_refused && first().is_open();  // else the broker is down
  load.round_trip = first().round_trip();
  load.brokers = consumer_.metadata_.brokers.size();
  for (const auto& channel : channels_) load.partitions += channel->behind();
  const size_t width = width_.Decide(load, std::chrono::steady_clock::now());
  if (channels_.size() > 1) {
    std::vector<ConnectionLoad> loads;
    for (const auto& channel : channels_)
      loads.push_back({loads.size() < width ? channel->behind() : channel->size(), channel->is_open()});
    std::vector<std::vector<Cursor*>> cursors(channels_.size());
    for (const auto& [from, to] : PlanTransfers(loads, width)) {
      if (cursors[from].empty()) cursors[from] = channels_[from]->Cursors(/*only_behind=*/from < width);
      channels_[from]->HandOver(*cursors[from].back(), *channels_[to]);
      cursors[from].pop_back();
    }
  }
  for (; channels_.size() > width; channels_.pop_back()) channels_.back()->Close();
  const bool may_open = first().is_open() && consumer_.metadata_.brokers.contains(broker_);
  for (size_t opened = 0; may_open && channels_.size() < width && opened < LinkWidth::kStepConnections; ++opened)
    Open();
}

void BrokerChannels::Close() {
  closed_ = true;
  pause_.Interrupt();
  for (const auto& channel : channels_) channel->Close();
}

}  // namespace slipstream
