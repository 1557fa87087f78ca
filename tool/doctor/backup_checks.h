// `doctor` with the file of a backup. Writes nothing, so it cannot tell whether the store accepts writes.
#pragma once

#include "mirror/plan/finding.h"
#include "tool/backup/backup_settings.h"

namespace slipstream {

// Checks that the store responds and that the key opens the backup, and then the way to the cluster. Blocks.
void CheckBackupService(const BackupSettings& settings, const ReportFinding& report);

}  // namespace slipstream
