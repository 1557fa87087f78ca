// Deletes the records of a copy that the source has deleted, for MirrorConfig::purged. Kafka Streams purges its
// repartition topics, which have no retention, so their copies would grow without limit.
#pragma once

#include <map>

#include "mirror/groups/group_sync.h"
#include "mirror/position/position_notes.h"

namespace slipstream {

// Used on one thread; calls may overlap.
class PurgeFollower {
 public:
  // All outlive this.
  PurgeFollower(TaskGroup& owner, const MirrorConfig& config, const MirrorClusters& clusters,
                const MirroredPartitions& partitions, const PositionNotes& notes, GroupSync& groups,
                const MirrorNotices& notice);

  // Calls Follow every 10 seconds, until the owner is cancelled.
  asio::awaitable<void> Run();
  // Moves the log start of each running partition once. Reports a refusal, which stops nothing else.
  asio::awaitable<void> Follow();

 private:
  using Starts = std::map<TopicPartition, Offset>;

  // Returns false if a group's offsets may still lie in the records that would go.
  asio::awaitable<bool> AwaitGroups();
  // Returns the target's new log start offsets by leader. They never pass the stored note, from which a restart counts.
  std::map<BrokerId, Starts> Plan(const PartitionReader::Offsets& source_starts) const;
  asio::awaitable<absl::Status> Delete(BrokerId leader, Starts starts);

  TaskGroup tasks_;
  const MirrorConfig& config_;
  const MirroredPartitions& partitions_;
  const PositionNotes& notes_;
  GroupSync& groups_;
  PartitionReader source_;
  Admin target_;
  InterruptibleSleep pause_;
  FailureNotice failure_;
};

}  // namespace slipstream
