#include "tool/output/copy_figures.h"

#include <absl/strings/str_cat.h>
#include <fmt/core.h>
#include <sys/resource.h>

#include <algorithm>

#include "tool/output/amounts.h"

namespace slipstream {
namespace {

double SecondsBetween(std::chrono::steady_clock::time_point from, std::chrono::steady_clock::time_point to) {
  return std::max(1e-9, std::chrono::duration<double>(to - from).count());
}

}  // namespace

CopyRates::PerSecond CopyRates::Next(uint64_t bytes, uint64_t records) {
  const Clock::time_point at = Clock::now();
  const double seconds = SecondsBetween(last_at_, at);
  const PerSecond rates{static_cast<double>(bytes - last_bytes_) / seconds,
                        static_cast<double>(records - last_records_) / seconds};
  last_at_ = at;
  last_bytes_ = bytes;
  last_records_ = records;
  return rates;
}

double CopyRates::seconds() const { return SecondsBetween(started_, Clock::now()); }

std::string HumanLag(int64_t lag, size_t unknown) {
  if (unknown == 0) return absl::StrCat(lag);
  return lag == 0 ? "unknown" : absl::StrCat("at least ", lag);
}

std::string DescribeTotals(absl::string_view outcome, const CopyTotals& totals) {
  const auto bytes = static_cast<double>(totals.bytes);
  const double gigabytes = bytes / 1e9;
  const std::string per_gigabyte =
      gigabytes < 0.01 ? "" : fmt::format(" ({:.2f} per GB)", totals.cpu_seconds / gigabytes);
  return fmt::format("{}: {}, {} of {} in {:.2f} s, {}/s, {:.2f} CPU-seconds{}", std::string(outcome),
                     HumanBytes(bytes), CountedAtTerminal(totals.records, "record", "records"),
                     PartitionsAtTerminal(totals.partitions), totals.seconds, HumanBytes(bytes / totals.seconds),
                     totals.cpu_seconds, per_gigabyte);
}

double CpuSeconds() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) * 1e-6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

}  // namespace slipstream
