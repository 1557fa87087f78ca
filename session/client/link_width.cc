#include "session/client/link_width.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "log/base/debug_log.h"
#include "log/base/machine_limits.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kLongRoundTrip{5};
constexpr size_t kClusterConnectionsMax = 24, kBrokerConnectionsLeast = 4;
// More connections do not help if the bandwidth is the limit. Each one must then still get a response of 4 MiB well
// within request.timeout.ms.
constexpr double kConnectionRateMin = 256 << 10;
// A response counts when it ends. So the responses of several connections need a longer window to give a true rate.
constexpr std::chrono::milliseconds kWindowMin{250}, kWidenedWindowMin{2'000};
// The network is the limit if connections wait this part of the time. Those left after a catch-up wait half.
constexpr double kWaitingPartMin = 0.7;
constexpr int kSlowStartRoundTrips = 6;  // in which a new connection carries little, whatever the bandwidth
constexpr std::chrono::seconds kEmptyWindowMax{5};
constexpr std::chrono::seconds kUnusedMax{10};
constexpr std::chrono::seconds kPauseAfterRefusal{60};
constexpr std::chrono::seconds kSampleTimeMin{2};
constexpr int kSampleRoundTrips = 16;
constexpr int kSamplesKept = 4;
// A trial doubles the connections. The rate under packet loss varies much, so a part of that gain is enough.
constexpr double kTrialGainMin = 1.25;
constexpr std::chrono::seconds kPauseAfterTrial{15};  // doubles with each failed one
constexpr int kTrialPauseDoublingsMax = 6;
// A response ends with a part of a batch, which is fetched again.
constexpr double kSlowResponseBytesMin = 512 << 10, kFastConnectionRate = 1 << 20;

size_t ShareOfBroker(size_t brokers, size_t factor) {
  const size_t connections = std::clamp(factor * kClusterConnectionsMax / std::max<size_t>(brokers, 1),
                                        kBrokerConnectionsLeast, factor * LinkWidth::kConnectionsMax);
  // Each one has buffers of its own.
  return static_cast<size_t>(std::max<int64_t>(FitToMemory(static_cast<int64_t>(connections)), 1));
}

// Returns the most connections that the partitions can use, and that the broker may get.
size_t UsableConnections(const LinkLoad& load) {
  return std::min(load.partitions, ShareOfBroker(load.brokers, load.is_sending ? LinkWidth::kSendingFactor : 1));
}

}  // namespace

bool LinkWidth::IsLong(std::chrono::nanoseconds round_trip) { return round_trip >= kLongRoundTrip; }

size_t LinkWidth::ConnectionsMax(size_t brokers) { return ShareOfBroker(brokers, 1); }

size_t LinkWidth::SendingConnectionsMax(size_t brokers) { return ShareOfBroker(brokers, kSendingFactor); }

size_t LinkWidth::Decide(const LinkLoad& load, TimePoint now) {
  Measure(load, now);
  if (load.is_refused && is_widened()) {
    widens_from_ = now + kPauseAfterRefusal;
    trial_.reset();
    Become(connections_ - std::min(connections_, kStepConnections), now + kStepPause);
  }
  const bool is_long = IsLong(load.round_trip);
  // Twice what the rate needs, so that a steady stream keeps its connections without falling behind first.
  const auto needed =
      static_cast<size_t>(is_long && rate_per_connection_ > 0 ? std::ceil(2 * rate_ / rate_per_connection_) : 0);
  if (needed >= connections_) needed_at_ = now;
  if (now < next_step_at_) return connections_;
  // The window under way may already prove a higher rate than the last one.
  const std::chrono::duration<double> window = std::max<TimePoint::duration>(now - window_->began, kWidenedWindowMin);
  const double rate = std::max(rate_, static_cast<double>(window_->bytes) / window.count());
  const size_t useful = std::min(
      {UsableConnections(load), connections_ + kStepConnections, static_cast<size_t>(rate / kConnectionRateMin)});
  if (is_long && is_limit_ && useful > connections_ && now >= widens_from_) {
    needed_at_ = now;
    trial_.reset();
    Become(useful, now + kStepPause);
  } else if (now - needed_at_ >= kUnusedMax) {
    needed_at_ = now;
    trial_.reset();
    Become(needed, now);
  } else if (is_long && load.trial_rate_min > 0) {
    TryMore(load, now);
  }
  return connections_;
}

void LinkWidth::TryMore(const LinkLoad& load, TimePoint now) {
  if (trial_ && connections_ < trial_->wanted)
    return Become(std::min(trial_->wanted, connections_ + kStepConnections), now + kStepPause);
  const std::chrono::duration<double> waited = sample_.waited;
  if (waited < sample_time_ * connections_) return;
  // Bytes and waiting count together, when a response ends. So their ratio is true even for few responses.
  const double rate = static_cast<double>(sample_.bytes * connections_) / waited.count();
  if (const std::optional<Trial> ended = std::exchange(trial_, std::nullopt)) {
    const double added = static_cast<double>(ended->wanted) / static_cast<double>(ended->before) - 1;
    if (rate < ended->rate_before * (1 + (kTrialGainMin - 1) * added)) {
      tries_from_ = now + kPauseAfterTrial * (1 << std::min(failed_trials_++, kTrialPauseDoublingsMax));
      return Become(ended->before, now + kStepPause);
    }
    failed_trials_ = 0;
  }
  const size_t wanted = std::min({UsableConnections(load), connections_ + std::max(connections_, kStepConnections),
                                  static_cast<size_t>(rate / load.trial_rate_min)});
  if (!is_limit_ || wanted <= connections_ || now < std::max(tries_from_, widens_from_)) return;
  trial_ = Trial{connections_, wanted, rate};
  needed_at_ = now;
  Become(std::min(wanted, connections_ + kStepConnections), now + kStepPause);
}

int32_t LinkWidth::FitResponse(int32_t at_most) const {
  if (rate_per_connection_ <= 0) return at_most;
  // A fast connection gets more time, because each response costs it a round trip.
  const double seconds = sample_time_.count() * std::max(rate_per_connection_ / kFastConnectionRate, 1.0);
  const double fitting = std::max(rate_per_connection_ * seconds, kSlowResponseBytesMin);
  return static_cast<int32_t>(std::min<double>(fitting, at_most));
}

void LinkWidth::Measure(const LinkLoad& load, TimePoint now) {
  sample_time_ = std::max<std::chrono::nanoseconds>(kSampleTimeMin, kSampleRoundTrips * load.round_trip);
  // A response that began before the last change says nothing about the present connections.
  if (load.waited.count() > 0 && now - sample_.began >= sample_time_) {
    if (sample_.waited > kSamplesKept * sample_time_ * connections_)
      sample_ = {sample_.began, sample_.bytes / 2, sample_.waited / 2};
    sample_.bytes += load.bytes;
    sample_.waited += load.waited;
  }
  if (!window_) window_ = Window{.began = now - load.waited, .connections = connections_};
  window_->bytes += load.bytes;
  window_->waited += load.waited;
  const std::chrono::duration<double> passed = now - window_->began;
  if (passed < (window_->bytes == 0 ? kEmptyWindowMax : is_widened() ? kWidenedWindowMin : kWindowMin)) return;
  const std::chrono::duration<double> slow_start = kSlowStartRoundTrips * load.round_trip;
  const bool has_slow_start = !is_widened() && rate_ == 0 && passed > slow_start;
  const auto carrying = has_slow_start ? std::max(passed - slow_start, passed / 2) : passed;
  rate_ = static_cast<double>(window_->bytes) / carrying.count();
  const double waiting_connections = window_->waited / passed;
  // Connections that were added meanwhile first had to open, and to wait for their partitions' batches in flight.
  const size_t connections = std::min(connections_, window_->connections);
  is_limit_ = waiting_connections >= kWaitingPartMin * static_cast<double>(connections);
  if (is_limit_) rate_per_connection_ = rate_ / waiting_connections;
  window_ = Window{.began = now, .connections = connections_};
}

void LinkWidth::Become(size_t connections, TimePoint next_step_at) {
  connections = std::max(connections, connections_min_);
  if (connections != connections_)
    SLIP_DEBUG("decision", "connections to a distant broker: ", connections, " instead of ", connections_,
               ", which carried ", static_cast<int64_t>(rate_), " B/s");
  if (std::exchange(connections_, connections) != connections) sample_ = {.began = next_step_at};
  next_step_at_ = next_step_at;
}

std::vector<PartitionTransfer> PlanTransfers(std::span<const ConnectionLoad> loads, size_t width) {
  std::vector<size_t> counts, open;
  for (const ConnectionLoad& load : loads) {
    if (counts.empty() || (counts.size() < width && load.is_open)) open.push_back(counts.size());
    counts.push_back(load.partitions);
  }
  const auto count_of = [&](size_t number) { return counts[number]; };
  std::vector<PartitionTransfer> transfers;
  const auto transfer = [&](size_t from) {
    transfers.push_back({from, std::ranges::min(open, {}, count_of)});
    --counts[from];
    ++counts[transfers.back().to];
  };
  for (size_t from = width; from < counts.size(); ++from)
    while (counts[from] > 0) transfer(from);
  while (!open.empty()) {
    const size_t heaviest = std::ranges::max(open, {}, count_of);
    if (counts[heaviest] < counts[std::ranges::min(open, {}, count_of)] + 2) break;
    transfer(heaviest);
  }
  return transfers;
}

}  // namespace slipstream
