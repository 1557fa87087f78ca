// How many unconfirmed bytes a broker of the target needs, and what it gets of the memory. Pure: times are arguments.
#pragma once

#include <chrono>
#include <cstdint>
#include <span>
#include <vector>

namespace slipstream {

struct BudgetNeed {
  int64_t queue_bytes = 0;    // keep the broker busy until the next fetch response; they come out of the buffer
  int64_t network_bytes = 0;  // keep a distant network busy; they may exceed the buffer
  int64_t used_bytes = 0;
  bool has_backlog = false;  // the source has more records for it
};

class BrokerBudget {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // It needs `start_bytes` until its rate is known.
  explicit BrokerBudget(int64_t start_bytes) : start_bytes_(static_cast<double>(start_bytes)) {}

  // Adds to the unconfirmed bytes, or subtracts from them.
  void Add(int64_t bytes, TimePoint now);
  // Counts a batch for the rate. Call it before its bytes are subtracted.
  void OnConfirmed(int64_t bytes, TimePoint now);
  void SetRoundTrip(std::chrono::nanoseconds round_trip) { round_trip_ = round_trip; }  // 0: the broker is near

  BudgetNeed Need(TimePoint now);
  int64_t used_bytes() const { return used_bytes_; }
  bool is_far() const { return round_trip_.count() > 0; }
  // Returns how long bytes wait for their confirmation. It grows while the broker is silent.
  std::chrono::nanoseconds Delay(TimePoint now) const;

 private:
  void Age(TimePoint now);
  std::chrono::duration<double> MeasuredTime() const;

  int64_t used_bytes_ = 0;
  std::chrono::nanoseconds round_trip_{};
  double start_bytes_, confirmed_bytes_ = 0;  // both fade with MeasuredTime
  TimePoint aged_at_;
  // Delay times the bytes that were unconfirmed at one moment.
  TimePoint timed_from_;
  int64_t timed_bytes_ = 0;  // that are left
  std::chrono::nanoseconds last_delay_{};
};

struct Budgets {
  std::vector<int64_t> bytes;  // in the order of the needs
  int64_t total_bytes = 0;     // for all brokers together; at least the buffer
};

// Gives each broker what it needs. If that is too much, those that need the most get equal parts of the rest. A broker
// without a backlog takes only its used bytes away from the others.
Budgets DivideBudgets(std::span<const BudgetNeed> needs, int64_t buffer_bytes, int64_t network_bytes_max);

}  // namespace slipstream
