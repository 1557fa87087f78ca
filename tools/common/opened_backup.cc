#include "tools/common/opened_backup.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "settings/printable.h"
#include "settings/time/point_in_time.h"
#include "tools/backup/store/failed_reads.h"

namespace slipstream {
namespace {

void WarnOfTimesOutOfOrder(const std::vector<RestorePointSummary>& restore_points, const WarningSink& warn) {
  const auto before = std::ranges::adjacent_find(restore_points, std::ranges::greater(), &RestorePointSummary::time);
  if (before == restore_points.end()) return;
  warn(absl::StrCat("the times of the restore points are out of order: ", FormatPointInTime((before + 1)->time),
                    " was taken after ", FormatPointInTime(before->time),
                    ". To be sure of the restore point, give --at its exact time from `backup list --all`"));
}

}  // namespace

absl::Status WithBackupExitCode(const absl::Status& status, ExitCode otherwise) {
  if (absl::IsUnauthenticated(status) || IsArchived(status)) return WithExitCode(status, ExitCode::kAuthentication);
  if (absl::IsInvalidArgument(status)) return WithExitCode(status, ExitCode::kUsage);
  return WithExitCode(status, absl::IsDataLoss(status) ? ExitCode::kDivergence : otherwise);
}

absl::StatusOr<OpenedBackup> OpenedBackup::Open(std::unique_ptr<ObjectStore> store, WarningSink warn,
                                                TopicChooser indexed) {
  SLIP_ASSIGN_OR_RETURN(Catalog catalog, WithBackupExitCode(Catalog::Open(*store), ExitCode::kCannotStart));
  if (!catalog.damage().ok())
    warn(absl::StrCat(catalog.damage().message(), "; the restore points after it may lack records"));
  std::optional<RangeIndex> index;
  if (indexed) index.emplace(std::move(indexed));
  SLIP_ASSIGN_OR_RETURN(BackupHistory history,
                        WithBackupExitCode(ReadHistory(catalog, index ? &*index : nullptr), ExitCode::kCannotStart));
  if (const absl::Status archived = catalog.CheckNothingIsArchived(); !archived.ok()) warn(archived.message());
  return OpenedBackup{std::move(store), std::move(catalog), std::move(history), std::move(warn), std::move(index)};
}

absl::StatusOr<RestorePlan> OpenedBackup::Plan(const std::string& at, const PartitionChooser& is_chosen,
                                               const PartVisitor& on_part) const {
  SLIP_ASSIGN_OR_RETURN(const RestorePointSummary* const summary, Require(at));
  return Plan(*summary, is_chosen, on_part);
}

absl::StatusOr<RestorePlan> OpenedBackup::Plan(const RestorePointSummary& summary, const PartitionChooser& is_chosen,
                                               const PartVisitor& on_part) const {
  WarnIfMarked(summary);
  SLIP_ASSIGN_OR_RETURN(RestorePoint restore_point,
                        WithBackupExitCode(ReadRestorePoint(catalog, summary), ExitCode::kCannotStart));
  return WithBackupExitCode(PlanRestore(catalog, std::move(restore_point), is_chosen, nullptr, on_part),
                            ExitCode::kCannotStart);
}

absl::StatusOr<RestorePlan> OpenedBackup::PlanMarks(RestorePoint restore_point, size_t ranges_max) const {
  const auto is_indexed = [this](const auto& mark) { return index->Covers(mark.first.topic); };
  if (index && std::ranges::all_of(restore_point.marks, is_indexed))
    return PlanFromIndex(*index, std::move(restore_point), ranges_max);
  return WithBackupExitCode(PlanRestore(catalog, std::move(restore_point), AnyPartition), ExitCode::kCannotStart);
}

absl::StatusOr<const RestorePointSummary*> OpenedBackup::Require(const std::string& at) const {
  SLIP_ASSIGN_OR_RETURN(const std::optional<Timestamp> time, ParsePointInTime(at));  // the flag has checked it
  if (time) WarnOfTimesOutOfOrder(history.restore_points, warn);
  const RestorePointSummary* const summary = Choose(at);
  if (summary == nullptr) {
    const std::string why =
        history.restore_points.empty()
            ? " has no restore point yet: the backup has never caught up with the source"
            : absl::StrCat(" has no restore point at or before ", FormatPointInTime(*time), "; its oldest is ",
                           FormatPointInTime(history.restore_points.front().time));
    return WithExitCode(absl::NotFoundError(store->location() + why), ExitCode::kCannotStart);
  }
  return summary;
}

void OpenedBackup::WarnIfMarked(const RestorePointSummary& summary) const {
  const auto is_this = [&](const RestorePointSummary& each) {
    return each.entry == summary.entry && each.time == summary.time;
  };
  if (std::ranges::any_of(std::span(history.restore_points).first(history.marked), is_this))
    warn("this restore point is marked for deletion; to keep it while it is read, prune with a longer --keep first");
}

absl::StatusOr<std::shared_ptr<const RestorePoint>> OpenedBackup::Read(const RestorePointSummary& summary) const {
  return WithBackupExitCode(ShareRestorePoint(catalog, history, summary), ExitCode::kCannotStart);
}

const RestorePointSummary* OpenedBackup::Choose(const std::string& at) const {
  return RestorePointAt(history.restore_points, ParsePointInTime(at).value_or(std::nullopt), TimeOf(*store));
}

std::string OpenedBackup::NameOfPoint(const RestorePointSummary& restore_point) const {
  return absl::StrCat(Printable(catalog.head().header.cluster_id), "/", restore_point.entry, "/",
                      restore_point.time.value);
}

const RestorePointSummary* OpenedBackup::FindPoint(const std::string& name) const {
  Timestamp time;
  if (!absl::SimpleAtoi(name.substr(name.rfind('/') + 1), &time.value)) return nullptr;
  const auto found = std::ranges::find_if(
      history.restore_points, [&](const auto& each) { return each.time == time && NameOfPoint(each) == name; });
  return found == history.restore_points.end() ? nullptr : &*found;
}

std::chrono::milliseconds OpenedBackup::age() const {
  const Timestamp now = TimeOf(*store);
  return std::chrono::milliseconds(
      std::max<int64_t>(now.value - TimesInOrder(history.restore_points, now).back().value, 0));
}

}  // namespace slipstream
