// What the comparison of one partition has found, until it is this partition's turn in the report.
#pragma once

#include <absl/status/status.h>

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "tools/verify/verify_report.h"

namespace slipstream {

// Used by one thread at a time.
class PartitionFindings {
 public:
  struct Lag {
    bool in_a = false;  // this side ends at `end`, `lag` offsets before the other one
    Offset end;
    int64_t lag = 0;
  };

  // Both outlive this.
  PartitionFindings(VerifyReport& report, const TopicPartition& partition) : report_(report), partition_(partition) {}

  const TopicPartition& partition() const { return partition_; }

  // Only these reach the report before Report, for its live line.
  void CountRecords(int64_t records, int64_t bytes) {
    constexpr int64_t kRecordsMax = 4096, kBytesMax = 256 << 10;  // all threads share the report's mutex
    new_.records += records;
    new_.bytes += bytes;
    if (new_.records >= kRecordsMax || new_.bytes >= kBytesMax) ReportRecords();
  }
  // Call one of these at the end. Retract is for a partition that will be compared again.
  void Retract() {
    report_.CountRecords(partition_, -reported_.records, -reported_.bytes);
    new_ = reported_ = {};
  }
  void Report() {
    ReportRecords();
    report_.CountStart(a_begins_later, b_begins_later);
    for (const OlderRecords& each : older) report_.AddOlder(each);
    for (const Lag& each : behind) report_.AddBehind(partition_, each.in_a, each.end, each.lag);
    if (!not_compared.ok())
      report_.AddNotCompared(partition_, not_compared);
    else if (difference)
      report_.AddDifference(*difference);
    else
      report_.CountPartition(partition_);
  }

  bool a_begins_later = false, b_begins_later = false;
  bool has_further_keys = false;  // B has keys that A lacks
  std::vector<OlderRecords> older;
  std::vector<Lag> behind;
  std::optional<Difference> difference;
  absl::Status not_compared;

 private:
  struct Counts {
    int64_t records = 0, bytes = 0;
  };

  void ReportRecords() {
    report_.CountRecords(partition_, new_.records, new_.bytes);
    reported_.records += std::exchange(new_.records, 0);
    reported_.bytes += std::exchange(new_.bytes, 0);
  }

  VerifyReport& report_;
  const TopicPartition& partition_;
  Counts new_, reported_;
};

}  // namespace slipstream
