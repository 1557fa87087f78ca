// Reads records where checkpoints give only bounds, since transactions or compaction lie between two pairs.
#pragma once

#include <vector>

#include "audit/audited_cluster.h"
#include "audit/facts.h"
#include "fetcher/client/partition_reader.h"
#include "tools/mirror/position/checkpoint_store.h"
#include "tools/mirror/proof/group_places.h"

namespace slipstream {

// The arguments outlive the call.

// Looks in the copy for the source's first record, and sets ExpectedCopy::first_place. After an error the start stays
// in doubt.
asio::awaitable<void> SearchStarts(asio::io_context& io, PartitionReader& source, PartitionReader& target,
                                   AuditFacts& facts);
// Narrows the places as far as the records tell. An error becomes the group's `copy_read`.
asio::awaitable<void> SearchPlaces(asio::io_context& io, PartitionReader& source, PartitionReader& target,
                                   const std::vector<OpenPlace>& places);
// Sets ExpectedCopy::replaced where the leader has had fewer records from the mirror's producer than the checkpoint
// says. Reads only the last batch of such a copy. Finds nothing if the leader refuses, or has forgotten the producer.
asio::awaitable<void> SearchReplacedEnds(asio::io_context& io, AuditedCluster& target,
                                         const CheckpointsByPartition& checkpoints, AuditFacts& facts);

}  // namespace slipstream
