// The steps before a move, as `verify --complete` will list them once the mirror has run.
#pragma once

#include <vector>

#include "tools/cli/doctor/cluster_checkup.h"
#include "tools/mirror/mirror_config.h"
#include "tools/mirror/plan/moved_topic.h"

namespace slipstream {

// Blocks. Leaves out topics for which an earlier check has not reached a side.
void ReportMoveSteps(const MirrorConfig& config, const std::vector<MovedTopic>& topics, const ClusterCheckup& source,
                     const ClusterCheckup& target);

}  // namespace slipstream
