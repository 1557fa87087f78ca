// Sends a target the requests of a mirror's start with validate_only, so that it says what it would refuse. Changes
// nothing there, unless the target ignores validate_only: the trial then ends at the first topic that it has created.
#pragma once

#include <absl/status/status.h>

#include <vector>

#include "session/admin/admin.h"
#include "tools/mirror/mirror_config.h"
#include "tools/mirror/plan/moved_topic.h"

namespace slipstream {

// Returns the settings of those topics that the cluster describes. Calls of `cluster` must be allowed to overlap.
asio::awaitable<absl::StatusOr<SettingsByTopic>> ReadSettingsAtOnce(asio::io_context& io, Admin& cluster,
                                                                    std::vector<std::string> topics);

// Fills in what the target responds about each topic. After an error that is incomplete. `target` is as before.
asio::awaitable<absl::Status> TryTarget(asio::io_context& io, Admin& target, const MirrorConfig& config,
                                        std::vector<MovedTopic>& topics);

}  // namespace slipstream
