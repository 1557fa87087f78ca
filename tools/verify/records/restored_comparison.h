// Compares a restore point of a backup against what `restore --target` has written of it. Batches and
// offsets differ there, but the n-th committed record lies n offsets after the first one.
#pragma once

#include <vector>

#include "tools/mirror/mirror_config.h"
#include "tools/verify/backup_source.h"
#include "tools/verify/verify_report.h"

namespace slipstream {

// Compares those of `partitions` that the cluster's checkpoints call restored from this restore point, and removes them
// from the list. Records that the cluster has deleted or added since are a difference,
// unless compaction has removed them. Blocks.
void CompareRestoredPartitions(const BackupSource& backup, const MirroredCluster& cluster, const TopicRenaming& names,
                               std::vector<TopicPartition>& partitions, VerifyReport& report);

}  // namespace slipstream
