// The figures that the copying commands print of a run.
#pragma once

#include <absl/strings/string_view.h>

#include <chrono>
#include <cstdint>
#include <string>

namespace slipstream {

class CopyRates {
 public:
  struct PerSecond {
    double bytes = 0, records = 0;
  };

  // Returns the rates since the last call; at first since the construction. Takes the totals.
  PerSecond Next(uint64_t bytes, uint64_t records);
  double seconds() const;  // since the construction

 private:
  using Clock = std::chrono::steady_clock;

  const Clock::time_point started_ = Clock::now();
  Clock::time_point last_at_ = started_;
  uint64_t last_bytes_ = 0, last_records_ = 0;
};

// Returns the lag for people: "10"; "unknown", or "at least 10", if it leaves out `unknown` partitions.
std::string HumanLag(int64_t lag, size_t unknown);

// Returns the user and system time of the whole process.
double CpuSeconds();

struct CopyTotals {
  uint64_t bytes = 0, records = 0;
  size_t partitions = 0;
  double seconds = 0, cpu_seconds = 0;
};

// "caught up: 200 MB, 196716 records of 4 partitions in 2.23 s, 89.9 MB/s, 0.48 CPU-seconds (2.39 per GB)"
std::string DescribeTotals(absl::string_view outcome, const CopyTotals& totals);

}  // namespace slipstream
