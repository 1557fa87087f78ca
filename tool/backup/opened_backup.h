// Opens the backup that a command line names, and finds the restore point that it asks for.
// Errors carry their exit codes.
#pragma once

#include <absl/status/statusor.h>

#include <atomic>
#include <memory>
#include <string>

#include "backup/restore_plan.h"
#include "session/security/secret.h"
#include "tool/backup/backup_settings.h"
#include "tool/exit_code.h"

namespace slipstream {

// Reads the settings, and prints their warnings. An error if they name no location, or one that is hardly meant.
absl::StatusOr<BackupSettings> ReadBackupSettings(const BackupFlags& flags, const BeginRun& begin = nullptr);
// For restore and prune, which have their own --dry-run: refuses a run that `changes` something if the file asks for a
// dry run.
absl::Status RefuseDryRunOfFile(const BackupSettings& settings, bool changes);

// Returns the content without the line breaks at its end.
absl::StatusOr<Secret> ReadKeyFile(const std::string& path);
// Opens the store, which decrypts if the settings have a key. Sends no request.
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenStoreWith(const BackupSettings& settings, StoreOptions options);
// Opens a store that prints a line when it begins to fail, and one when it works again. `stop` outlives it.
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenStoreOf(const BackupSettings& settings,
                                                         const std::atomic<bool>* stop = nullptr);

// Returns true for an s3:// location, and for a directory with a backup.
bool NamesBackup(const std::string& location);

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

  // Warns if the catalog is damaged.
  static absl::StatusOr<OpenedBackup> Open(const BackupSettings& settings);
  // Plans the last restore point at or before `at`, the text of --at. Warns if times are out of order, or if the
  // restore point is marked for deletion.
  absl::StatusOr<RestorePlan> Plan(const std::string& at, const PartitionChooser& is_chosen,
                                   const PartVisitor& on_part = nullptr) const;
  // REQUIRES: `summary` equals one of history.restore_points.
  absl::StatusOr<RestorePlan> Plan(const RestorePointSummary& summary, const PartitionChooser& is_chosen,
                                   const PartVisitor& on_part = nullptr) const;

  // Returns the restore point that Plan chooses; nullptr: there is none.
  const RestorePointSummary* Choose(const std::string& at) const;
  // Returns a name that no other restore point of any backup has, for the checkpoints of a restore.
  std::string NameOfPoint(const RestorePointSummary& restore_point) const;
  const RestorePointSummary* FindPoint(const std::string& name) const;  // nullptr: it is not in this backup

  std::chrono::milliseconds age() const;  // of the newest restore point. REQUIRES: there is one
  // Prints the age, unless the format is JSON. Fails if it is above `age_max`, the text of --max-age.
  absl::Status ReportAge(const std::string& age_max, bool is_json) const;
};

// Refuses "7", which may mean days.
absl::StatusOr<std::chrono::milliseconds> ParseTimeWithUnit(const std::string& text);

CLI::Option* AddMaxAgeFlag(CLI::App& command, std::string& age_max);
void AddAtFlag(CLI::App& command, std::string& at);

}  // namespace slipstream
