// The --dry-run of a link: runs the link's checks of the target's topics, and changes nothing.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "tools/kraft/cluster_image.h"
#include "tools/kraft/member_config.h"
#include "tools/link/link_config.h"
#include "tools/link/linked_topics.h"
#include "tools/link/topics/failback_choice.h"

namespace slipstream {

// Returns why the link would not copy some of the source's `topics`. `member` is the link's broker, `linked` its file,
// and `image` the target's metadata.
asio::awaitable<absl::StatusOr<CopyObstacles>> ForecastLinkObstacles(asio::io_context& io, const LinkConfig& config,
                                                                     const KraftMemberConfig& member,
                                                                     const LinkedTopics& linked,
                                                                     const ClusterImage& image,
                                                                     const std::vector<std::string>& topics);

}  // namespace slipstream
