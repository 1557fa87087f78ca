// Compares compacted topics of two clusters by the last value of each key, in both directions.
#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "audit/last_values.h"
#include "mirror/position/position_store.h"
#include "tool/verify/compared_cluster.h"
#include "tool/verify/verify_report.h"

namespace slipstream {

// A is the source, B its copy. B may lack up to `lag_max` of the newest records. Used on one thread.
class KeyComparison {
 public:
  // All outlive this.
  KeyComparison(asio::io_context& io, ComparedCluster& a, ComparedCluster& b, std::optional<int64_t> lag_max,
                VerifyReport& report)
      : io_(io), a_(a), b_(b), lag_max_(lag_max), report_(report) {}

  // Finds out which topics are compacted, and how far a mirror has copied them. Warns of topics that no side describes.
  // Call it before the clusters look up any end.
  asio::awaitable<void> Prepare(MirroredTopics topics);
  bool IsCompacted(const std::string& topic_of_a) const { return compacted_.contains(topic_of_a); }  // on either side
  // Returns one difference, which names some of the keys; nullopt: there is none.
  asio::awaitable<absl::StatusOr<std::optional<Difference>>> Run(TopicPartition in_a, TopicPartition in_b);
  void PrintRemedy() const;  // if B has keys that A lacks

 private:
  class LogScan;

  // Returns the offset of A up to which a mirror has noted its copy; 0: none has.
  Offset NotedEnd(const TopicPartition& in_a, const TopicPartition& in_b, Offset end_of_b) const;
  // Reads both logs, and adds the present slice of their keys to `verdict`.
  asio::awaitable<absl::Status> CompareSlice(const TopicPartition& in_a, LogScan& a, LogScan& b, LastValues& values,
                                             KeyVerdict& verdict);
  asio::awaitable<Difference> Describe(TopicPartition in_a, const KeyVerdict& verdict);

  asio::io_context& io_;
  ComparedCluster& a_;
  ComparedCluster& b_;
  const std::optional<int64_t> lag_max_;
  VerifyReport& report_;
  std::set<std::string> compacted_, with_further_keys_;  // topics, by A's names
  NotesByPartition notes_;
};

}  // namespace slipstream
