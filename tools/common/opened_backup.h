// A backup that is open for reading, and its restore points. Errors carry their exit codes.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "tools/backup/restore_plan.h"
#include "tools/common/exit_code.h"
#include "tools/common/warning_sink.h"

namespace slipstream {

// Gives an error of reading a backup its exit code: kDivergence if the backup is damaged, else `otherwise`.
absl::Status WithBackupExitCode(const absl::Status& status, ExitCode otherwise);
template <typename T>
absl::StatusOr<T> WithBackupExitCode(absl::StatusOr<T> result, ExitCode otherwise) {
  if (result.ok()) return result;
  return WithBackupExitCode(result.status(), otherwise);
}

struct OpenedBackup {
  std::unique_ptr<ObjectStore> store;
  Catalog catalog;
  BackupHistory history;
  WarningSink warn;
  std::optional<RangeIndex> index;

  // Warns if the catalog is damaged. `indexed`: the topics for which the caller needs several plans.
  static absl::StatusOr<OpenedBackup> Open(std::unique_ptr<ObjectStore> store, WarningSink warn,
                                           TopicChooser indexed = nullptr);
  // Plans the last restore point at or before `at`, the text of --at. Warns if times are out of order, or if the
  // restore point is marked for deletion.
  absl::StatusOr<RestorePlan> Plan(const std::string& at, const PartitionChooser& is_chosen,
                                   const PartVisitor& on_part = nullptr) const;
  // REQUIRES: `summary` equals one of history.restore_points.
  absl::StatusOr<RestorePlan> Plan(const RestorePointSummary& summary, const PartitionChooser& is_chosen,
                                   const PartVisitor& on_part = nullptr) const;
  // Plans all marks, from the index if that covers them. It may end a partition after `ranges_max` ranges.
  absl::StatusOr<RestorePlan> PlanMarks(RestorePoint restore_point, size_t ranges_max = SIZE_MAX) const;

  // The first steps of Plan, with its errors and warnings.
  absl::StatusOr<const RestorePointSummary*> Require(const std::string& at) const;
  void WarnIfMarked(const RestorePointSummary& summary) const;
  absl::StatusOr<std::shared_ptr<const RestorePoint>> Read(const RestorePointSummary& summary) const;

  // Returns the restore point that Plan chooses; nullptr: there is none.
  const RestorePointSummary* Choose(const std::string& at) const;
  // Returns a name that no other restore point of any backup has, for the checkpoints of a restore.
  std::string NameOfPoint(const RestorePointSummary& restore_point) const;
  const RestorePointSummary* FindPoint(const std::string& name) const;  // nullptr: it is not in this backup

  std::chrono::milliseconds age() const;  // of the newest restore point. REQUIRES: there is one
};

}  // namespace slipstream
