// Compares compacted topics of two clusters by the last value of each key, in both directions.
#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "audit/last_values.h"
#include "tool/verify/compared_cluster.h"
#include "tool/verify/compared_topics.h"
#include "tool/verify/verify_report.h"

namespace slipstream {

// A is the source, B its copy. B may lack up to `lag_max` of the newest records. Used on one thread.
class KeyComparison {
 public:
  // All outlive this.
  KeyComparison(ComparedCluster& a, ComparedCluster& b, const ComparedTopics& topics, std::optional<int64_t> lag_max,
                VerifyReport& report)
      : a_(a), b_(b), topics_(topics), lag_max_(lag_max), report_(report) {}

  // Returns one difference, which names some of the keys; nullopt: there is none.
  asio::awaitable<absl::StatusOr<std::optional<Difference>>> Run(TopicPartition in_a, TopicPartition in_b);
  const std::set<std::string>& with_further_keys() const { return with_further_keys_; }  // in B; by A's names

 private:
  class LogScan;

  // Reads both logs, and adds the present slice of their keys to `verdict`.
  asio::awaitable<absl::Status> CompareSlice(const TopicPartition& in_a, LogScan& a, LogScan& b, LastValues& values,
                                             KeyVerdict& verdict);
  asio::awaitable<Difference> Describe(TopicPartition in_a, const KeyVerdict& verdict);
  void CountOlder(const TopicPartition& in_a, const KeyVerdict& verdict);

  ComparedCluster& a_;
  ComparedCluster& b_;
  const ComparedTopics& topics_;
  const std::optional<int64_t> lag_max_;
  VerifyReport& report_;
  std::set<std::string> with_further_keys_;
  bool has_common_record_ = false;  // in the present partition
};

}  // namespace slipstream
