// `restore --check --scrub`: looks for damage in a share of the backup.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <string>

#include "tools/cli/backup/opened_backup.h"
#include "tools/cli/backup/restore_command.h"

namespace slipstream {

// Parses the value of --scrub.
absl::StatusOr<std::chrono::milliseconds> ParseScrubPeriod(const std::string& text);

// Reads today's share of all kept objects, so that a daily run reads each once in the time of --scrub. Days begin at
// 00:00 UTC. It also fails if the newest restore point is incomplete. Errors carry their exit codes.
absl::Status RunScrub(const RestoreFlags& flags);

}  // namespace slipstream
