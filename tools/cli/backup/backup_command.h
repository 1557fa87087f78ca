// `slipstream backup`: copies a cluster into object storage, with a restore point every minute.
#pragma once

#include <absl/status/status.h>

#include "tools/cli/backup/backup_settings.h"

namespace slipstream {

absl::Status RunBackup(const BackupFlags& flags, const BeginRun& begin);

}  // namespace slipstream
