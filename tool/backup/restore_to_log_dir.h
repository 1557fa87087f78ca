// Restores a moment into a new log dir; with --check or --dry-run it needs none.
#pragma once

#include "tool/backup/restore_command.h"

namespace slipstream {

absl::Status RestoreToLogDir(const RestoreFlags& flags);

}  // namespace slipstream
