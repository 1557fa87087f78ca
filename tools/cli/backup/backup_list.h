// `slipstream backup list` and `backup prune`: which restore points a backup has, and deleting the old ones.
#pragma once

#include <absl/status/status.h>

#include <string>

#include "tools/cli/backup/backup_settings.h"

namespace slipstream {

struct ListBackupFlags {
  BackupFlags backup;
  bool all = false;
};
void AddListBackupFlags(CLI::App& command, ListBackupFlags& flags);
absl::Status RunListBackup(const ListBackupFlags& flags);

struct PruneFlags {
  BackupFlags backup;
  std::string grace;  // "": the default
  bool dry_run = false;
};
void AddPruneFlags(CLI::App& command, PruneFlags& flags);
absl::Status RunPrune(const PruneFlags& flags);

}  // namespace slipstream
