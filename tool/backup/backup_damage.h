// What the commands that read a backup say about damage, and `restore --check --scrub`.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <string>

#include "tool/backup/opened_backup.h"
#include "tool/backup/restore_command.h"

namespace slipstream {

// Parses the value of --scrub.
absl::StatusOr<std::chrono::milliseconds> ParseScrubPeriod(const std::string& text);

// Reads today's share of all kept objects, so that a daily run reads each once in the time of --scrub. Days begin at
// 00:00 UTC. It also fails if the newest restore point is incomplete. Errors carry their exit codes.
absl::Status RunScrub(const RestoreFlags& flags);

// Returns a sentence that names the last intact restore point before this one; "": there is none.
// Reads the whole catalog.
std::string AdviseIntactRestorePoint(const OpenedBackup& backup, const RestorePointSummary& spoiled);

}  // namespace slipstream
