// Decides whether metadata about a partition's leader is newer than what is known. Pure.
#pragma once

#include "session/client/cluster_metadata.h"
#include "session/endpoint.h"

namespace slipstream {

struct LeaderPlace {  // what it refers to outlives it
  const PartitionLeader& leader;
  const Endpoint& endpoint;
};

// Returns true if `found`, from the metadata, replaces `known`. Leader epochs only grow, so a lower one comes from a
// broker that is behind. With an equal one the leader may still have another address.
inline bool IsNews(const LeaderPlace& known, const LeaderPlace& found) {
  if (found.leader.leader_epoch < known.leader.leader_epoch) return false;
  return found.leader.leader_epoch != known.leader.leader_epoch || found.leader.leader != known.leader.leader ||
         found.endpoint != known.endpoint;
}

}  // namespace slipstream
