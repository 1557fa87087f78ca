// `restore --log-dir` and `restore --check`, in three steps. All block.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <filesystem>

#include "tools/restore/planned_restore.h"

namespace slipstream {

// Plans a new restore, or the rest of the unfinished one in the log dir. Errors carry their exit codes.
absl::StatusOr<PlannedRestore> PlanLogDirRestore(const OpenedBackup& backup, const RestoreRequest& request,
                                                 RestoreEvents& events);

// kResourceExhausted: the disk has no room for a new restore of this size.
absl::Status CheckDiskSpace(const std::filesystem::path& log_dir, uint64_t bytes);

// Writes the log dir and audits it. Without a log dir it only reads the records. Errors carry their exit codes.
absl::StatusOr<RestoreResult> RestoreToLogDir(const OpenedBackup& backup, const PlannedRestore& restore,
                                              const RestoreRequest& request, int64_t bytes_per_second,
                                              RestoreEvents& events);

}  // namespace slipstream
