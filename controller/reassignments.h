// Gives partitions other replicas, step by step: the new replicas are added, catch up until they are in sync, and only
// then the old ones are removed and deleted.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/requests/api_error.h"
#include "controller/controller_context.h"
#include "controller/controller_log.h"
#include "controller/partition_state_machine.h"
#include "controller/replica_state_machine.h"

namespace slipstream {

class Reassignments {
 public:
  // All outlive this.
  Reassignments(ControllerContext& context, ReplicaStateMachine& replicas, PartitionStateMachine& partitions,
                const ControllerLog& log)
      : context_(context), replicas_(replicas), partitions_(partitions), log_(log) {}

  // Begins to give the partition these replicas, the preferred leader first. A change that is under way gets a new
  // target.
  ApiError Begin(const TopicPartition& partition, const std::vector<BrokerId>& target);
  // Goes back to the replicas that the partition had before.
  ApiError Cancel(const TopicPartition& partition);
  // Ends those changes that MayEndReassignment allows, if a replica of the target can lead, and none may have damage.
  // It waits while only replicas that it would delete have a table that serves.
  void Advance(const TopicPartition& partition);
  void AdvanceAll();
  // The broker has registered: it can delete the replicas that it lost while it was dead.
  void DeleteOn(BrokerId broker);

 private:
  ApiError Check(const TopicPartition& partition, const Reassignment& change) const;
  ApiError CheckDropped(const TopicPartition& partition, const std::vector<BrokerId>& staying,
                        const Leadership& led) const;
  void Apply(const TopicPartition& partition, const Reassignment& change);
  // Returns true if a replica of the target has damage, or has not reported. Says so once.
  bool AwaitsSoundTarget(const TopicPartition& partition, const Reassignment& change);
  bool AwaitsScrub(const TopicPartition& partition, const Reassignment& change) const;
  bool AwaitsTable(const TopicPartition& partition, const Reassignment& change) const;
  void Remove(const TopicPartition& partition, const std::vector<BrokerId>& brokers);

  ControllerContext& context_;
  ReplicaStateMachine& replicas_;
  PartitionStateMachine& partitions_;
  const ControllerLog& log_;
  std::map<TopicPartition, std::string> waits_;  // as they were explained last
};

}  // namespace slipstream
