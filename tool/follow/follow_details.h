// The lists of partitions and threads that `follow` adds to a JSON line of progress.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>

#include "fetcher/topic_follower.h"

namespace slipstream {

// Looks at every partition, so call it only for a line that is printed. It lists at most `partitions_max` partitions.
nlohmann::json FollowDetails(TopicFollower& follower, int32_t partitions_max);

}  // namespace slipstream
