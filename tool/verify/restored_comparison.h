// Compares and audits a restore point of a backup against what `restore --target` has written of it. Batches and
// offsets differ there, but the n-th committed record lies n offsets after the first one.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "audit/facts.h"
#include "mirror/mirror_config.h"
#include "tool/backup/backup_source.h"
#include "tool/verify/verify_report.h"

namespace slipstream {

// Compares those of `partitions` that the cluster's checkpoints call restored from this restore point, and removes them
// from the list. Records that the cluster has deleted or added since are a difference,
// unless compaction has removed them. Blocks.
void CompareRestoredPartitions(const BackupSource& backup, const MirroredCluster& cluster, const TopicRenaming& names,
                               std::vector<TopicPartition>& partitions, VerifyReport& report);

// Gathers the facts for `verify --complete BACKUP CLUSTER`.
// Returns what the backup's restore point, the restore's checkpoints and the cluster say about these partitions, their
// topics and their groups, for Promise::kComplete. `groups`: the patterns of --group; none: the groups that a restore
// chooses by default. A partition that was not restored from this restore point has no checkpoint. Changes nothing, and
// blocks. Errors carry their exit codes.
absl::StatusOr<AuditFacts> AskRestoredCluster(const BackupSource& backup, const MirroredCluster& cluster,
                                              const TopicRenaming& names, const std::vector<TopicPartition>& partitions,
                                              const std::vector<std::string>& groups);

}  // namespace slipstream
