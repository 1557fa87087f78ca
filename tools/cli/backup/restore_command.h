// `slipstream restore`: writes a restore point of a backup into a running cluster, or into a new log dir.
#pragma once

#include <absl/status/status.h>

#include <string>
#include <vector>

#include "tools/cli/backup/backup_settings.h"
#include "tools/restore/restore_request.h"

namespace slipstream {

// The request, and how to reach the backup and the target.
struct RestoreFlags : RestoreRequest {
  BackupFlags backup;
  std::string age_max, scrub;
  GivenFlags throttle;
  // For a running cluster.
  std::string target_config, topic_prefix;
  std::vector<std::string> renames, properties;
  GivenFlags limits;
};

void AddRestoreFlags(CLI::App& command, RestoreFlags& flags);
absl::Status RunRestore(const RestoreFlags& flags);

}  // namespace slipstream
