// Runs a mirror's own search for the topics that the target has already, and changes nothing.
#pragma once

#include <vector>

#include "tools/mirror/mirror_config.h"
#include "tools/mirror/plan/moved_topic.h"

namespace slipstream {

// Sets MovedTopic::forecast. Blocks for a minute at most; the topics that are left then stay undecided, with the
// reason.
void ForecastCopies(const MirrorConfig& config, std::vector<MovedTopic>& topics);

}  // namespace slipstream
