// Compares the records of one partition of two clusters in their order.
#pragma once

#include <absl/status/statusor.h>

#include <optional>

#include "tools/verify/compared_cluster.h"
#include "tools/verify/lag_limit.h"
#include "tools/verify/records/compared_topics.h"
#include "tools/verify/records/partition_findings.h"

namespace slipstream {

// Compares keys, values, headers, timestamps and order of committed records. A is the source, B its copy. One side may
// begin earlier than the other. B may lack the newest records as `lag` says, but must not have more than A.
class OrderedComparison {
 public:
  // All outlive this.
  OrderedComparison(ComparedCluster& a, ComparedCluster& b, const ComparedTopics& topics, LagLimit& lag,
                    PartitionFindings& findings)
      : a_(a), b_(b), topics_(topics), lag_(lag), findings_(findings) {}

  // Returns the first difference; nullopt: there is none.
  asio::awaitable<absl::StatusOr<std::optional<Difference>>> Run(TopicPartition in_a, TopicPartition in_b);

 private:
  ComparedCluster& a_;
  ComparedCluster& b_;
  const ComparedTopics& topics_;
  LagLimit& lag_;
  PartitionFindings& findings_;
};

}  // namespace slipstream
