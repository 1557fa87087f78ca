// Proves that this broker still leads a partition, for linearizable reads. InSyncReplicas says why a round proves it.
// Used on the log's thread.
#pragma once

#include <optional>

#include "broker/hosted_partition.h"
#include "broker/partition/delayed_operation.h"

namespace slipstream {

// Each record that any leader had acknowledged before the proof began lies below `log_end`.
struct LeadershipProof {
  LeaderEpoch leader_epoch;
  Offset log_end;
};

// Begins a round, and waits until it is proven. It has no deadline: followers that do not answer leave the ISR. Returns
// nullopt if the leader epoch ends first, or `delayed` stops. `partition` may be gone when it returns.
asio::awaitable<std::optional<LeadershipProof>> ProveLeadership(HostedPartition& partition, DelayedOperations& delayed,
                                                                WaitingClient& client);

}  // namespace slipstream
