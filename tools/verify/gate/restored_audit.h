// Gathers the facts for `verify --complete BACKUP CLUSTER`, after `restore --target` has written the cluster.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "audit/facts.h"
#include "tools/mirror/mirror_config.h"
#include "tools/verify/backup_source.h"

namespace slipstream {

// Returns what the backup's restore point, the restore's checkpoints and the cluster say about these partitions, their
// topics and their groups, for Promise::kComplete. `groups`: the patterns of --group; none: the groups that a restore
// chooses by default. A partition that was not restored from this restore point has no checkpoint. Changes nothing, and
// blocks. Errors carry their exit codes.
absl::StatusOr<AuditFacts> AskRestoredCluster(const BackupSource& backup, const MirroredCluster& cluster,
                                              const TopicRenaming& names, const std::vector<TopicPartition>& partitions,
                                              const std::vector<std::string>& groups);

}  // namespace slipstream
