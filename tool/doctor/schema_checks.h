// What `doctor` says about schemas. Both functions block, and write nothing.
#pragma once

#include <vector>

#include "mirror/mirror_config.h"
#include "mirror/plan/finding.h"
#include "mirror/plan/moved_topic.h"
#include "session/cluster_metadata.h"

namespace slipstream {

// With registries: fails if a first copy would not begin.
void CheckRegistries(const MirrorConfig& config, const ReportFinding& report);
// Without them: reports a step if the records may need schemas.
void ReportUncheckedSchemas(const MirrorConfig& config, const ClusterMetadata& source,
                            const std::vector<MovedTopic>& topics, const ReportFinding& report);

}  // namespace slipstream
