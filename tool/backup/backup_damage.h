// What the commands that read a backup say about damage, and `restore --check --scrub`.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <string>

#include "tool/backup/opened_backup.h"

namespace slipstream {

// Parses the value of --scrub.
absl::StatusOr<std::chrono::milliseconds> ParseScrubPeriod(const std::string& text);

// Reads today's share of all kept objects, so that a daily run reads each once in `period`. Days begin at 00:00 UTC.
// Errors carry their exit codes.
absl::Status RunScrub(const BackupFlags& flags, const std::string& period, const std::string& age_max);

// Returns a sentence that names the last intact restore point before this one; "": there is none.
// Reads the whole catalog.
std::string AdviseIntactRestorePoint(const OpenedBackup& backup, const RestorePointSummary& spoiled);

}  // namespace slipstream
