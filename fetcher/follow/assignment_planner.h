// Compares the cluster's metadata with what is copied, and decides what has to change.
#pragma once

#include <vector>

#include "fetcher/follow/old_copies.h"
#include "fetcher/follow/partition_copy.h"
#include "fetcher/follow/read_replicas.h"
#include "fetcher/source/topic_selection.h"
#include "log/base/clock.h"
#include "session/client/cluster_metadata.h"

namespace slipstream {

// A partition and the broker that it is to be fetched from.
struct Assignment {
  TopicPartition partition;
  Uuid topic_id;
  PartitionLeader leader;
  Endpoint endpoint;
};

struct AssignmentPlan {
  std::vector<Assignment> assignments;         // that are new or have changed
  std::vector<TopicPartition> without_leader;  // have neither leader nor fetcher; listed once, not at each refresh
  std::vector<TopicPartition> with_leader_again;
  bool found_any = false;  // the cluster has partitions that the user selected
  bool settled = true;     // false: some partitions have no leader, so another refresh is needed
};

struct MissingPartitions {
  std::vector<TopicPartition> deleted;  // several refreshes did not mention them
  bool settled = true;                  // false: more may be deleted: another refresh is needed
};

// Used on the control thread. Changes copies, but no log and no fetcher.
class AssignmentPlanner {
 public:
  AssignmentPlanner(PartitionCopies& copies, const OldCopies& old_copies) : copies_(copies), old_copies_(old_copies) {}

  // Returns what has to change. Adds new partitions to the copies.
  AssignmentPlan Plan(const ClusterMetadata& metadata, TopicSelection& topics, const ReadReplicas& read_replicas,
                      Clock::TimePoint now);
  // Finds copies of partitions that the cluster no longer has.
  MissingPartitions FindMissing(const ClusterMetadata& metadata, Clock::TimePoint now);

 private:
  bool IsDue(const Assignment& assignment, AssignmentPlan& plan, Clock::TimePoint now);

  PartitionCopies& copies_;
  const OldCopies& old_copies_;
};

}  // namespace slipstream
