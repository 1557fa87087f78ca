// What a comparison prints: each difference as it is found, one live line on a terminal, and the totals at the end.
#pragma once

#include <chrono>
#include <string>

#include "tools/verify/verify_report.h"

namespace slipstream {

class ComparisonPrinter final : public VerifyListener {
 public:
  explicit ComparisonPrinter(bool json);

  void OnCosts(const std::string& line) override;
  void OnProgress(const TopicPartition& partition, const VerifyTotals& totals) override;
  void OnOlder(const OlderRecords& older) override;
  void OnBehind(const TopicPartition& partition, bool in_a, Offset end, int64_t lag) override;
  void OnNotCompared(const TopicPartition& partition, const absl::Status& why) override;
  void OnDifference(const Difference& difference) override;
  void OnEnd(absl::string_view outcome, const VerifyTotals& totals) override;

 private:
  void PrintTotals(const std::string& outcome, const VerifyTotals& totals) const;
  double Seconds() const;

  const bool json_, live_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point print_at_;
};

}  // namespace slipstream
