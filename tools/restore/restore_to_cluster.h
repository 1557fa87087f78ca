// `restore --target`: writes a restore point into a running cluster.
#pragma once

#include <absl/status/status.h>

#include "tools/common/opened_backup.h"
#include "tools/mirror/mirror_config.h"
#include "tools/restore/restore_events.h"
#include "tools/restore/restore_request.h"

namespace slipstream {

// Restores, appends or applies the retention, as the request says. `config` says how to write to the target. Blocks.
// Errors carry their exit codes.
absl::Status RestoreToCluster(const RestoreRequest& request, MirrorConfig config, TopicRenaming names,
                              const OpenedBackup& backup, RestoreEvents& events);

}  // namespace slipstream
