// `slipstream restore`: writes a restore point of a backup into a running cluster, or into a new log dir.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tool/backup/backup_settings.h"

namespace slipstream {

struct MirrorLimits;

struct RestoreFlags {
  BackupFlags backup;
  std::string at, log_dir, age_max, scrub;
  std::vector<std::string> topics, exclude, groups;
  std::vector<int32_t> partitions;
  bool accepts_gaps = false, dry_run = false, check = false;
  GivenFlags throttle;  // see ReadRestoreRate
  // For a running cluster.
  std::string target, target_config, topic_prefix;
  std::vector<std::string> renames, properties;
  bool no_groups = false, acls = false, applies_retention = false, appends = false;
  bool takes_last_deletion = false;
  std::string from_time, to_time;
  std::optional<int64_t> from_offset, to_offset;
  GivenFlags limits;  // see RestoreLimitProperties
};

// Returns the settings of a restore that a mirror has too. REQUIRES: `limits` outlives the table.
PropertyTable RestoreLimitProperties(MirrorLimits& limits);
// Returns the bytes per second of --throttle, or kUnlimitedRate. An error has its exit code.
absl::StatusOr<int64_t> ReadRestoreRate(const RestoreFlags& flags);
void AddRestoreFlags(CLI::App& command, RestoreFlags& flags);
absl::Status RunRestore(const RestoreFlags& flags);

// Restores a restore point into a running cluster, and applies its retention there later.
absl::Status RestoreToCluster(const RestoreFlags& flags);

// Restores a restore point into a new log dir; with --check or --dry-run it needs none.
absl::Status RestoreToLogDir(const RestoreFlags& flags);

}  // namespace slipstream
