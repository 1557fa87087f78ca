// Restores a moment into a running cluster, and applies its retention there later.
#pragma once

#include "tool/backup/restore_command.h"

namespace slipstream {

absl::Status RestoreToCluster(const RestoreFlags& flags);

}  // namespace slipstream
