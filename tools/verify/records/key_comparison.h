// Compares compacted topics of two clusters by the last value of each key, in both directions.
#pragma once

#include <absl/status/statusor.h>

#include <optional>

#include "audit/last_values.h"
#include "tools/verify/compared_cluster.h"
#include "tools/verify/lag_limit.h"
#include "tools/verify/records/compared_topics.h"
#include "tools/verify/records/partition_findings.h"

namespace slipstream {

// For one partition. A is the source, B its copy. B may lack the newest records as `lag` says.
class KeyComparison {
 public:
  // All outlive this.
  KeyComparison(ComparedCluster& a, ComparedCluster& b, const ComparedTopics& topics, LagLimit& lag,
                PartitionFindings& findings)
      : a_(a), b_(b), topics_(topics), lag_(lag), findings_(findings) {}

  // Returns one difference, which names some of the keys; nullopt: there is none.
  // `threads`: how many comparisons share the memory for keys.
  asio::awaitable<absl::StatusOr<std::optional<Difference>>> Run(TopicPartition in_a, TopicPartition in_b,
                                                                 size_t threads);

 private:
  class LogScan;

  struct Round {
    std::optional<Difference> difference;
    bool is_final = true;  // otherwise B is catching up, and nothing was reported
  };

  // Compares what B has up to `of_b.end` with A, whose records from `of_a.end` on are no lag.
  asio::awaitable<absl::StatusOr<Round>> CompareOnce(const TopicPartition& in_a, const PartitionBounds& of_a,
                                                     const PartitionBounds& of_b, size_t keys_max,
                                                     const CatchUpWait& wait);
  // Adds the present slice of the keys to `verdict`. Reads both logs, unless an earlier slice has kept their records.
  asio::awaitable<absl::Status> CompareSlice(const TopicPartition& in_a, LogScan& a, LogScan& b, LastValues& values,
                                             KeyVerdict& verdict);
  LastValues::MayLack FindMayLack(const TopicPartition& in_a, const LogScan& a, const LogScan& b) const;
  void CountCommon(int64_t bytes);
  asio::awaitable<Difference> Describe(TopicPartition in_a, const KeyVerdict& verdict);
  void CountOlder(const TopicPartition& in_a, const KeyVerdict& verdict);

  ComparedCluster& a_;
  ComparedCluster& b_;
  const ComparedTopics& topics_;
  LagLimit& lag_;
  PartitionFindings& findings_;
  bool has_common_record_ = false, is_repeated_ = false;
};

}  // namespace slipstream
