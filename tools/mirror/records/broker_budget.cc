#include "tools/mirror/records/broker_budget.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace slipstream {
namespace {

// With fewer unconfirmed bytes, the rate says more about the source than about the broker.
constexpr int64_t kLoadedBytesMin = 1 << 20;
constexpr std::chrono::seconds kRateTimeMin{1};
// A broker that takes longer than this for a batch gets kQueueBytesMin.
constexpr std::chrono::duration<double> kBrokerQueueTime{2};
constexpr int64_t kQueueBytesMin = 2 << 20;
// A far broker needs several busy partitions, because each uses one connection, and an idle one starts slowly again.
constexpr int64_t kNetworkBytesMin = 8 << 20;
// A connection takes what it carries in two round trips and 400 ms. The batches after those need two more.
constexpr std::chrono::milliseconds kNetworkTimeMin{400};
constexpr int kNetworkRoundTrips = 4;
// Doubles that time. Partitions on slow connections hold more than their share, and the other connections would
// otherwise have nothing to send.
constexpr int kNetworkReserveFactor = 2;

// Returns the most that one broker gets, if the brokers share `bytes`.
int64_t LargestPart(std::span<const BudgetNeed> needs, int64_t BudgetNeed::*need, int64_t bytes) {
  std::vector<int64_t> demands;
  demands.reserve(needs.size());
  for (const BudgetNeed& each : needs)
    demands.push_back(each.has_backlog ? each.*need : std::min(each.*need, each.used_bytes));
  std::ranges::sort(demands);
  int64_t left = bytes, sharing = std::ssize(demands);
  for (const int64_t demand : demands) {
    if (demand * sharing > left) return left / sharing;
    left -= demand;
    --sharing;
  }
  return bytes;
}

}  // namespace

void BrokerBudget::Add(int64_t bytes, TimePoint now) {
  Age(now);
  used_bytes_ += bytes;
  if (bytes < 0 && timed_bytes_ > 0) {
    timed_bytes_ += bytes;
    if (timed_bytes_ <= 0) last_delay_ = now - timed_from_;
  }
  if (timed_bytes_ > 0) return;
  timed_bytes_ = used_bytes_;
  timed_from_ = now;
}

void BrokerBudget::OnConfirmed(int64_t bytes, TimePoint now) {
  Age(now);
  if (used_bytes_ >= kLoadedBytesMin) confirmed_bytes_ += static_cast<double>(bytes);
}

std::chrono::duration<double> BrokerBudget::MeasuredTime() const { return kRateTimeMin + 2 * round_trip_; }

void BrokerBudget::Age(TimePoint now) {
  const std::chrono::duration<double> passed = now - std::exchange(aged_at_, now);
  if (used_bytes_ < kLoadedBytesMin) return;
  const double kept = std::exp(-passed / MeasuredTime());
  confirmed_bytes_ *= kept;
  start_bytes_ *= kept;
}

BudgetNeed BrokerBudget::Need(TimePoint now) {
  Age(now);
  const auto confirmed_in = [this](std::chrono::duration<double> time) {
    return static_cast<int64_t>(confirmed_bytes_ * (time / MeasuredTime()));
  };
  const auto network_time = kNetworkReserveFactor * (kNetworkTimeMin + kNetworkRoundTrips * round_trip_);
  return {.queue_bytes = std::max(confirmed_in(kBrokerQueueTime) + static_cast<int64_t>(start_bytes_), kQueueBytesMin),
          .network_bytes = is_far() ? std::max(confirmed_in(network_time), kNetworkBytesMin) : 0,
          .used_bytes = used_bytes_};
}

std::chrono::nanoseconds BrokerBudget::Delay(TimePoint now) const {
  return used_bytes_ > 0 ? std::max<std::chrono::nanoseconds>(last_delay_, now - timed_from_) : last_delay_;
}

Budgets DivideBudgets(std::span<const BudgetNeed> needs, int64_t buffer_bytes, int64_t network_bytes_max) {
  const int64_t queue_part = LargestPart(needs, &BudgetNeed::queue_bytes, buffer_bytes);
  const int64_t network_part = LargestPart(needs, &BudgetNeed::network_bytes, network_bytes_max);
  Budgets budgets;
  budgets.bytes.reserve(needs.size());
  for (const BudgetNeed& each : needs) {
    const int64_t network_bytes = std::min(each.network_bytes, network_part);
    budgets.bytes.push_back(std::max({std::min(each.queue_bytes, queue_part), network_bytes, int64_t{1}}));
    budgets.total_bytes += each.has_backlog ? network_bytes : std::min(network_bytes, each.used_bytes);
  }
  budgets.total_bytes = std::max(budgets.total_bytes, buffer_bytes);
  return budgets;
}

}  // namespace slipstream
