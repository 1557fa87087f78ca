#include "tools/verify/compare_sides.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "tools/common/exit_code.h"
#include "tools/verify/backup_source.h"
#include "tools/verify/cluster_source.h"
#include "tools/verify/comparison.h"
#include "tools/verify/emptied_partitions.h"
#include "tools/verify/log_dir_source.h"
#include "tools/verify/partition_choice.h"
#include "tools/verify/records/record_comparison.h"
#include "tools/verify/records/restored_comparison.h"
#include "tools/verify/renamed_source.h"
#include "tools/verify/verify_report.h"

namespace slipstream {
namespace {

// Begins to connect, so that two clusters are opened at the same time. nullptr: the side is no cluster.
std::unique_ptr<ClusterSource> ConnectTo(const VerifiedSide& side, const WarningSink& warn) {
  return !side.is_cluster() ? nullptr : std::make_unique<ClusterSource>(side.brokers, side.client, side.text, warn);
}

absl::StatusOr<std::unique_ptr<BatchSource>> OpenSide(const VerifiedSide& side, std::unique_ptr<ClusterSource> cluster,
                                                      const VerifyOptions& options,
                                                      std::vector<const BackupSource*>& backups) {
  if (side.is_backup()) {
    SLIP_ASSIGN_OR_RETURN(OpenedBackup opened, side.open_backup());
    SLIP_ASSIGN_OR_RETURN(std::unique_ptr<BackupSource> backup,
                          BackupSource::Open(std::move(opened), options.at, options.records,
                                             /*checks_all=*/!options.complete));  // the gate checks what is selected
    backups.push_back(backup.get());
    return backup;
  }
  if (cluster == nullptr) return LogDirSource::Open(SystemFileIo(), side.text);
  SLIP_RETURN_IF_ERROR(cluster->WaitUntilOpen());
  return cluster;
}

// Ends the report of a comparison that has ended with `run`. The exit code is that of a difference if there is any,
// even if the run failed afterwards.
absl::Status Conclude(const absl::Status& run, VerifyReport& report) {
  const absl::Status failure = run.ok() ? report.not_compared() : run;
  const absl::Status difference = report.difference();
  report.Finish(!difference.ok() ? "different" : !failure.ok() ? "failed" : report.GoodOutcome());
  if (difference.ok()) return failure;
  return failure.ok() ? difference : WithExitCode(failure, ExitCode::kDivergence);
}

absl::Status VerifyRecords(const VerifyRequest& request, VerifyReport& report) {
  const absl::Status compared = CompareRecords(request, report);
  JudgeEmptiedPartitions(request, report);
  return Conclude(compared, report);
}

absl::Status VerifyBatches(const VerifyRequest& request, VerifyReport& report) {
  const auto& [options, side_a, side_b, filter, names, warn, check_age] = request;
  const bool has_backup = side_a.is_backup() || side_b.is_backup();
  std::vector<const BackupSource*> backups;
  std::unique_ptr<ClusterSource> cluster_b = ConnectTo(side_b, warn);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<BatchSource> a,
                        OpenSide(side_a, ConnectTo(side_a, warn), options, backups));
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<BatchSource> b, OpenSide(side_b, std::move(cluster_b), options, backups));

  SLIP_ASSIGN_OR_RETURN(const MirroredTopics renamed, RenameCompared(a->partitions(), filter, names, warn));
  if (names.has_rules() || !names.prefix().empty()) b = std::make_unique<RenamedSource>(std::move(b), names, renamed);
  SLIP_ASSIGN_OR_RETURN(PartitionChoice choice, ChoosePartitions(*a, *b, filter, options.complete, warn));
  const bool is_restore = side_a.is_backup() && side_b.is_cluster();

  absl::Status are_sound;  // the backups are recent, and their other restore points are whole
  for (const BackupSource* const backup : backups) {
    report.AnnounceCosts(backup->DescribeCosts(choice.common));
    are_sound.Update(backup->damage());
    are_sound.Update(check_age(backup->backup()));
    if (backup->is_spoiled()) return backup->damage();
  }

  report.Begin(choice.common.size(), std::move(choice.left_out));
  for (const Difference& difference : choice.one_sided) report.AddDifference(difference);
  if (options.records && is_restore)
    CompareRestoredPartitions(*backups.front(), {side_b.brokers, side_b.client}, names, choice.common, report);
  for (BatchSource* const source : {a.get(), b.get()}) source->Expect(choice.common, options.records || !has_backup);
  LagLimit lag(options.lag_max, /*may_wait=*/!has_backup && !options.complete, warn);
  const absl::Status compared = Comparison(*a, *b, lag, report).Run(choice.common);
  const bool has_own_limit = options.lag_max || options.has_age_max || !options.at.empty();
  if (backups.size() == 1 && !has_own_limit && report.IsBehind(side_a.is_backup()))
    are_sound.Update(backups.front()->CheckKeepsUpWith(side_a.is_backup() ? b->cluster_id() : a->cluster_id()));
  const bool batches_differ = !report.difference().ok();
  JudgeEmptiedPartitions(request, report);
  const absl::Status result = Conclude(compared, report);

  if (batches_differ && side_a.is_cluster() && side_b.is_cluster())
    warn(
        "if a mirror made one side from the other, or compaction has run, add --records to compare records, not "
        "batches");
  if (ExitCodeOf(result) == ExitCode::kDivergence && has_backup && options.at.empty())
    warn("this compared the backup's newest restore point; if the other side was restored from another one, add --at");
  return result.ok() ? are_sound : result;
}

}  // namespace

absl::Status CompareSides(const VerifyRequest& request, VerifyReport& report) {
  const bool are_clusters = request.a.is_cluster() && request.b.is_cluster();
  return request.options.records && are_clusters ? VerifyRecords(request, report) : VerifyBatches(request, report);
}

}  // namespace slipstream
