// Compares the records of two clusters, wherever they lie: what a mirror keeps, and no more.
#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <vector>

#include "audit/batch_difference.h"
#include "fetcher/client/record_fingerprint.h"
#include "mirror/topic_renaming.h"
#include "session/endpoint.h"
#include "tool/verify/compared_cluster.h"
#include "tool/verify/compared_topics.h"
#include "tool/verify/partition_choice.h"
#include "tool/verify/verify_report.h"

namespace slipstream {

// Compares keys, values, headers, timestamps and order of committed records. A is the source, B its copy. One side may
// begin earlier than the other. B may lack up to `lag_max` of the newest records, but must not have more than A.
class RecordComparison {
 public:
  // All outlive this.
  RecordComparison(ComparedCluster& a, ComparedCluster& b, const ComparedTopics& topics, std::optional<int64_t> lag_max,
                   VerifyReport& report)
      : a_(a), b_(b), topics_(topics), lag_max_(lag_max), report_(report) {}

  // Returns the first difference; nullopt: there is none.
  asio::awaitable<absl::StatusOr<std::optional<Difference>>> Run(TopicPartition in_a, TopicPartition in_b);

 private:
  ComparedCluster& a_;
  ComparedCluster& b_;
  const ComparedTopics& topics_;
  std::optional<int64_t> lag_max_;
  VerifyReport& report_;
};

// Where the records of a comparison come from.
struct ComparedClusters {
  std::vector<Endpoint> a, b;
  const TopicRenaming& names;  // of B's topics
  const SidePatterns& patterns;
  ClientConfig client_a, client_b;
};

// Compares all wanted topics of A with B's. The report gets the first difference of each partition, and what B lacks.
// Topics that A lacks are no difference, because the target of a mirror may have its own. But one that A forbids fails,
// if it was copied or is named. KeyComparison has the compacted topics.
absl::Status CompareRecords(const ComparedClusters& clusters, std::optional<int64_t> lag_max, VerifyReport& report);

}  // namespace slipstream
