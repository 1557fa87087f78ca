// Checks both clusters of a mirror, and what its users may do there. Changes nothing.
#pragma once

#include "settings/mirror/mirror_properties.h"
#include "tool/doctor/finding.h"

namespace slipstream {

// Blocks until everything is checked. Each finding names the flow and the cluster.
void CheckMirror(const MirrorFlow& flow, const ReportFinding& report);

}  // namespace slipstream
