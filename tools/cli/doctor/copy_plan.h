// The --dry-run of `follow`, `backup` and a link.
#pragma once

#include <absl/status/status.h>

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "fetcher/follow_config.h"
#include "tools/cli/doctor/cluster_checks.h"

namespace slipstream {

// Prints the topics that would be copied to `destination`, and on stderr what `doctor` finds wrong with the cluster.
// Changes nothing. Fails if a check does, or if no topic would be copied. `chosen` gets the topics.
absl::Status PrintCopyPlan(const FollowConfig& config, const TopicChoice& choice, const std::string& destination,
                           bool json, std::vector<std::string>* chosen = nullptr);

// Returns the topics that have a partition in these log dirs. Skips a log dir that it cannot read.
std::set<std::string> TopicsInLogDirs(const std::vector<std::filesystem::path>& log_dirs);

}  // namespace slipstream
