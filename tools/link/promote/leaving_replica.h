// Takes the link's broker off the replicas of a partition, also while another replica is down. Pure.
//
// Kafka completes a reassignment to fewer replicas only if all that remain are in sync. So brokers that are down are
// left out first. A second reassignment only adds them again: it stays pending until they return, and needs no link.
//
//   [link, 1, 2, 3] while 3 is down  ->  [1, 2]  ->  [1, 2, 3]
#pragma once

#include <optional>
#include <vector>

#include "tools/kraft/cluster_image.h"

namespace slipstream {

struct LeavingReplica {
  BrokerId self;
  std::vector<BrokerId> replicas, isr;
  std::vector<BrokerId> adding;         // by the reassignment that is under way
  std::vector<BrokerId> wanted;         // the replicas in the end; without `self`
  std::vector<BrokerId> alive;          // those of `wanted`, in its order
  std::vector<BrokerId> removing = {};  // by the reassignment that is under way

  // Drops the brokers from `wanted` that are not registered any more, since the controller refuses them.
  static LeavingReplica Of(const ClusterImage& image, const AssignedPartition& partition, BrokerId self,
                           std::vector<BrokerId> wanted);

  // Returns the replicas to ask for now. Empty: cancel the reassignment that is under way. nullopt: ask for nothing.
  std::optional<std::vector<BrokerId>> NextReassignment() const;
  // Returns true once the rest needs nobody but the controller.
  bool is_done() const;
};

}  // namespace slipstream
