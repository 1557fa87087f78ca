// The health of a partition as users see it. Pure.
#pragma once

#include "fetcher/follow/partition_trouble.h"
#include "fetcher/partition_progress.h"
#include "session/wire/error_status.h"

namespace slipstream {

// Returns kFailed only once the cause is known, because a lane sets its health before its report arrives. A new leader
// epoch is no such cause: it fails the fetches only until the next metadata.
inline PartitionHealth ShownHealth(PartitionHealth of_lane, const PartitionTrouble& trouble) {
  if (of_lane != PartitionHealth::kFailed || trouble.lasting()) return of_lane;
  const bool may_pass = !trouble.any() || KafkaErrorOf(trouble.why()) == KafkaError::kFencedLeaderEpoch;
  return may_pass ? PartitionHealth::kDelayed : of_lane;
}

}  // namespace slipstream
