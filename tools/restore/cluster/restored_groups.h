// Gives consumer groups their offsets in the restored partitions.
#pragma once

#include <absl/status/statusor.h>

#include <set>
#include <string>
#include <vector>

#include "audit/facts.h"
#include "tools/restore/cluster/restore_target.h"
#include "tools/restore/cluster/restored_partition.h"

namespace slipstream {

// Returns those of the groups that have members at the target.
asio::awaitable<absl::StatusOr<std::set<std::string>>> FindGroupsWithMembers(RestoreTarget& target,
                                                                             std::set<std::string> groups);

struct RestoredGroups {
  size_t set = 0, refused = 0;
};
// Commits the chosen offsets that the checkpoints call unset, in partitions whose topics are configured. Updates the
// checkpoints, and reports each group that the target refuses.
asio::awaitable<absl::StatusOr<RestoredGroups>> RestoreGroups(RestoreTarget& target, RestoredPartitions& partitions);
// Notes the offsets as unset that the target lacks, such as those of a deleted group.
void NoteMissingOffsets(const std::vector<GroupFacts>& groups, RestoredPartitions& partitions);

}  // namespace slipstream
