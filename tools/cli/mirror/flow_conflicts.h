// Finds two flows of one file that would write into the same topic. A copy can have only one source.
#pragma once

#include <absl/status/status.h>

#include "tools/mirror/settings/mirror_properties.h"

namespace slipstream {

// Asks only the clusters of flows whose names can meet, and skips a flow whose clusters do not respond. Blocks.
absl::Status CheckThatFlowsStayApart(const MirrorFlows& flows);

}  // namespace slipstream
