// Gathers the facts about a copy between two clusters, by the checkpoints that mirrors have left in the target. It only
// reads, and needs no running mirror.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <functional>
#include <optional>

#include "audit/facts.h"
#include "log/base/task_group.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

struct CheckpointedCopyOrder {
  Promise promise = Promise::kComplete;
  // Is called for each partition of a topic without a mirror's checkpoint, once the target has been asked. `copy`: its
  // ends there. A result says that the copy has the source's offsets, as a link's does, and so have its groups: see
  // ExpectedCopy::SameOffsets. nullopt, or no function: the partition stays without a note.
  std::function<std::optional<ExpectedCopy>(const TopicOrder& topic, int32_t partition, const LogEnds& copy)>
      same_offsets;
  bool are_checkpoints_unlisted = false;  // the target has their group, even if it does not list it
  std::chrono::milliseconds patience = std::chrono::seconds(15);  // with an error that may pass
};

// Returns facts that are ready for Judge. Uses the clusters, patterns, names and rules of `config`; it has groups if
// `groups` has patterns, and ACLs with `copy_acls`. An error means that a cluster was not found, or that a pattern
// takes too long. Cancelling `owner` ends the call.
//
// It reads records only where the checkpoints leave the start of a copy or the place of a group open, which kGroups
// accepts, and the last batch of a copy that is longer than its checkpoint. Unless the promise is kGroups, it waits up
// to 6 seconds for the next checkpoints of a mirror that has not ended.
asio::awaitable<absl::StatusOr<AuditFacts>> GatherCheckpointedCopy(TaskGroup& owner, MirrorConfig config,
                                                                   CheckpointedCopyOrder order);

}  // namespace slipstream
