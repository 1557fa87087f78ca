// Checks that the location of a backup is the place that its writer meant. "bucket/east" is a directory.
#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "tools/cli/backup/backup_settings.h"

namespace slipstream {

// Returns a warning, or "". kInvalidArgument: the command would begin a backup, or prune one, in a directory that was
// hardly meant. An existing backup continues.
absl::StatusOr<std::string> CheckLocation(const BackupSettings& settings, BackupUse use);

}  // namespace slipstream
