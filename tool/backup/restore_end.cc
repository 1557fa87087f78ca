#include "tool/backup/restore_end.h"

#include <absl/strings/str_cat.h>

#include "tool/output/amounts.h"
#include "tool/output/copy_figures.h"
#include "tool/output/json_line.h"
#include "tool/output/print.h"

namespace slipstream {

absl::Status FailureOfPartitions(const ClusterRestoreTotals& totals, absl::string_view way_out) {
  if (totals.failed_partitions == 0) return absl::OkStatus();
  const bool is_damage = absl::IsDataLoss(totals.first_failure);
  const absl::string_view resumes = is_damage
                                        ? "the same command resumes, and with --accept-gaps it passes what is damaged"
                                        : "the same command resumes";
  return WithBackupExitCode(
      absl::Status(is_damage ? absl::StatusCode::kDataLoss : absl::StatusCode::kAborted,
                   absl::StrCat(Counted(totals.failed_partitions, "partition is", "partitions are"), " not restored; ",
                                totals.spoiled_partitions > 0 ? way_out : resumes)),
      ExitCode::kRuntime);
}

void PrintClusterRestoreEnd(const ClusterRestoreTotals& result, absl::string_view outcome, bool is_whole,
                            const PlannedRestore& planned, const RestoreFlags& flags, double seconds) {
  const CopyTotals totals{result.bytes, result.records, planned.partitions(), seconds, CpuSeconds()};
  if (flags.backup.format == "json")
    return PrintJsonLine({{"type", "end"},
                          {"outcome", is_whole ? "restored" : "failed"},
                          {"moment", JsonTime(planned.plan.summary.time)},
                          {"bytes", totals.bytes},
                          {"records", totals.records},
                          {"records_in_all", result.records_in_all},
                          {"partitions", totals.partitions},
                          {"failed_partitions", result.failed_partitions},
                          {"groups", result.groups},
                          {"failed_groups", result.failed_groups},
                          {"lost_ranges", planned.lost->count()},
                          {"seconds", totals.seconds},
                          {"cpu_seconds", totals.cpu_seconds}});
  PrintTo(stdout, "{}\n", DescribeTotals(outcome, totals));
  if (result.records_in_all > result.records)
    PrintTo(stdout, "{} with those of earlier runs\n", Counted(result.records_in_all, "record", "records"));
  if (flags.appends) return;
  PrintTo(stdout, "{}\n", Counted(result.groups, "group", "groups"));
  if (is_whole && result.records > 0 && result.retention == RestoredRetention::kEndless)
    PrintTo(stdout, "The topics keep all records until you run this command with --apply-retention.\n");
}

}  // namespace slipstream
