// `restore --target --append`: puts records of a backup back into topics that are in use.
#pragma once

#include <cstdint>

#include "mirror/mirror_config.h"
#include "tool/backup/opened_backup.h"
#include "tool/backup/restore_command.h"

namespace slipstream {

// `config` says how to write to the target, and has the names there. Errors carry their exit codes.
absl::Status AppendToCluster(const RestoreFlags& flags, const MirrorConfig& config, const OpenedBackup& backup,
                             uint64_t download_bytes);

}  // namespace slipstream
