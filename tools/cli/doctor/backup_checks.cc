#include "tools/cli/doctor/backup_checks.h"

#include <absl/strings/str_cat.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <set>
#include <string>

#include "tools/backup/catalog.h"
#include "tools/cli/backup/opened_backup.h"
#include "tools/cli/doctor/cluster_checks.h"

namespace slipstream {
namespace {

Finding FailedStoreCheck(const absl::Status& why) {
  FailureCause cause = FailureCause::kCannotStart;
  if (absl::IsUnauthenticated(why)) cause = FailureCause::kAuthentication;
  if (absl::IsInvalidArgument(why)) cause = FailureCause::kUsage;
  return {.check = "store", .health = Health::kFailed, .text = std::string(why.message()), .cause = cause};
}

// Adds the topics of earlier runs to `copied`.
Finding CheckStoreOfBackup(const BackupSettings& settings, std::set<std::string>& copied) {
  const std::atomic<bool> never = false;
  const absl::StatusOr<std::unique_ptr<ObjectStore>> store =
      OpenStoreWith(settings, {.s3 = {}, .stop = &never, .patience = std::chrono::seconds(0)});
  if (!store.ok()) return FailedStoreCheck(store.status());

  const absl::StatusOr<Catalog> catalog = Catalog::Open(**store);
  if (absl::IsNotFound(catalog.status()))
    return {.check = "store",
            .health = Health::kWarning,
            .text = absl::StrCat(catalog.status().message(), "; that is expected only before the first run")};
  if (!catalog.ok()) return FailedStoreCheck(catalog.status());

  for (const auto& [partition, tail] : catalog->head().tails) copied.insert(partition.topic);
  if (!catalog->damage().ok())
    return {.check = "store", .health = Health::kWarning, .text = std::string(catalog->damage().message())};
  return {.check = "store", .text = absl::StrCat("the backup in ", (*store)->location(), " can be opened")};
}

}  // namespace

void CheckBackupService(const BackupSettings& settings, const ReportFinding& report) {
  const BackupConfig& backup = settings.backup;
  TopicChoice choice{.patterns = backup.topics, .exclude = backup.exclude};
  report(CheckStoreOfBackup(settings, choice.copied));
  if (!backup.bootstrap.empty()) CheckCluster(WayTo({backup.bootstrap, backup.client}), choice, report);
}

}  // namespace slipstream
