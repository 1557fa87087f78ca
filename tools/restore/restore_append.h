// `restore --target --append`: puts records of a backup back into topics that are in use.
#pragma once

#include <cstdint>

#include "tools/common/opened_backup.h"
#include "tools/mirror/mirror_config.h"
#include "tools/restore/restore_events.h"
#include "tools/restore/restore_request.h"

namespace slipstream {

// `config` says how to write to the target, and has the names there. Errors carry their exit codes.
absl::Status AppendToCluster(const RestoreRequest& request, const MirrorConfig& config, const OpenedBackup& backup,
                             RestoreEvents& events, uint64_t download_bytes);

}  // namespace slipstream
