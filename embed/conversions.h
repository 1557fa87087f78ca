// Between the engine's types and those of <slipstream/follower.h>.
#pragma once

#include <absl/status/status.h>

#include "fetcher/follow_notice.h"
#include "fetcher/partition_snapshot.h"
#include "settings/follow_settings.h"
#include "slipstream/follower.h"

namespace slipstream {

// Fills in the defaults of `slipstream follow`, then the options. kInvalidArgument names the option or property.
absl::Status ReadSettings(const Follower::Options& options, FollowSettings& settings);

Follower::Status ToFollowerStatus(const absl::Status& status);
Follower::Event ToFollowerEvent(const FollowNotice& notice);
Follower::Progress ToProgress(const PartitionSnapshot& snapshot);

}  // namespace slipstream
