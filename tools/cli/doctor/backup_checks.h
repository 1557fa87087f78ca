// `doctor` with the file of a backup. Writes nothing, so it cannot tell whether the store accepts writes.
#pragma once

#include "tools/cli/backup/backup_settings.h"
#include "tools/mirror/plan/finding.h"

namespace slipstream {

// Checks that the store responds and that the key opens the backup, and then the way to the cluster. Blocks.
void CheckBackupService(const BackupSettings& settings, const ReportFinding& report);

}  // namespace slipstream
