// What an audit expects of a cluster that a restore has written. Pure.
#pragma once

#include "audit/facts.h"
#include "tools/restore/cluster/restore_target.h"
#include "tools/restore/cluster/restored_partition.h"

namespace slipstream {

// Returns the facts of the restore point and of the checkpoints; the target is still to be asked. `earlier`: the
// checkpoints that this run has found. Clients may have used the partitions and groups that these call finished.
AuditFacts ExpectRestored(const RestoreOrder& order, const RestoredPartitions& partitions,
                          const RestoreTarget::Checkpoints& earlier);

// Lets the topic have the retention of the restore point, or a longer one. Records that it has deleted are still a
// finding, unless `may_have_expired`. REQUIRES: the target was asked for the topic's settings.
void AllowSourceRetention(const RestoredTopic& restored, bool may_have_expired, TopicFacts& topic);

}  // namespace slipstream
