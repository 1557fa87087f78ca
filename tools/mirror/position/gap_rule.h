// Whether a partition continues after the source has deleted records that may not be copied. Pure.
#pragma once

#include <absl/status/status.h>

#include <string>

#include "tools/mirror/mirror_config.h"
#include "tools/mirror/position/mirror_position.h"

namespace slipstream {

std::string DescribeGapBefore(const MirrorPosition& position);  // REQUIRES: it has a gap

// Returns OK if the position has no gap, or the flags pass it. kOutOfRange: --on-gap would pass it.
// kFailedPrecondition: it needs --confirm-direction. `topic`: the source's name.
absl::Status CheckGapIsPassed(const MirrorConfig& config, const std::string& topic, const MirrorPosition& position);

}  // namespace slipstream
