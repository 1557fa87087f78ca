// `slipstream follow`: copies topics of a cluster into a log dir.
#pragma once

#include <absl/status/status.h>

#include <CLI/App.hpp>
#include <string>

#include "settings/follow_options.h"

namespace slipstream {

void AddFollowFlags(CLI::App& command, FollowOptions& options);
absl::Status RunFollow(const FollowOptions& options, const BeginRun& begin);

}  // namespace slipstream
