// Asks the source's leaders for the ends of a link's partitions, beside the fetches.
#pragma once

#include <chrono>
#include <set>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "log/base/task_group.h"
#include "tools/link/records/linked_partitions.h"

namespace slipstream {

// Used on the thread of the catalog.
class SourceEnds {
 public:
  // All outlive this. `reader` asks `source`.
  SourceEnds(TaskGroup& tasks, const ClusterMetadata& source, PartitionReader& reader,
             const LinkedPartitions& partitions)
      : tasks_(tasks), source_(source), source_partitions_(reader), partitions_(partitions) {}

  // Asks the leaders whether they still respond, unless it was done in the last 5 seconds.
  void AskLeaders();
  // Notes the ends in the partitions. `producers_have_stopped`: records that a leader has and its in-sync replicas lack
  // count too. Nobody can copy those yet: kUnavailable.
  asio::awaitable<absl::Status> AskForEnds(std::vector<TopicPartition> names, bool producers_have_stopped);

 private:
  // Asks about the first of `led`, and notes in all of them that their leader has responded.
  asio::awaitable<void> AskLeader(BrokerId broker, std::vector<TopicPartition> led);

  TaskGroup& tasks_;
  const ClusterMetadata& source_;
  PartitionReader& source_partitions_;
  const LinkedPartitions& partitions_;
  std::chrono::steady_clock::time_point ask_leaders_at_;  // not before
  std::set<BrokerId> silent_leaders_;                     // were asked and have not responded yet
};

}  // namespace slipstream
