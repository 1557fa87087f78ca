// Where a link notes which topic a copy came from. A mirror reads that in a failback.
#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "mirror/topic_renaming.h"
#include "session/admin/admin.h"

namespace slipstream {

// A group of the link's target. The metadata of its offsets has the source's settings, and one line with the origin.
inline constexpr char kSettingsGroup[] = "slipstream-mirror-settings";
inline constexpr char kOriginLine[] = "origin";  // then CLUSTER TOPIC SECONDS

// Returns the topics of `cluster` that a link has copied from the cluster `origin`, with their names there. A cluster
// that refuses the group has none.
asio::awaitable<absl::StatusOr<TopicOwners>> ReadCopiesByLinks(Admin& cluster, std::string origin);

}  // namespace slipstream
