// `slipstream backup key`: adds, lists and removes the keys of an encrypted backup.
#pragma once

#include <absl/status/status.h>

#include <string>

#include "tools/cli/backup/backup_settings.h"

namespace slipstream {

struct BackupKeyFlags {
  BackupFlags backup;
  std::string action;  // "add", "list" or "remove"
  std::string new_key_file, id;
};
void AddBackupKeyFlags(CLI::App& command, BackupKeyFlags& flags);
absl::Status RunBackupKey(const BackupKeyFlags& flags);

}  // namespace slipstream
