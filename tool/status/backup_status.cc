#include "tool/status/backup_status.h"

#include <algorithm>

#include "fetcher/partition_snapshot.h"

namespace slipstream {
namespace {

std::optional<int64_t> BackupLagOf(const SourcePartition& partition) {
  if (partition.high_watermark < Offset{0}) return std::nullopt;
  return std::max<int64_t>(partition.high_watermark - partition.tail.end, 0);
}

PartitionStatus BackupStatusOf(const SourcePartition& partition) {
  const bool has_failed = !partition.trouble.ok() && !MayPass(partition.trouble);
  const bool awaits_leader = !has_failed && (!partition.trouble.ok() || partition.high_watermark < Offset{0});
  PartitionStatus status{.partition = partition.name};
  status.state = NameOf(has_failed      ? PartitionState::kFailed
                        : awaits_leader ? PartitionState::kAwaitingLeader
                                        : PartitionState::kFetching);
  status.severity = has_failed      ? NoticeSeverity::kError
                    : awaits_leader ? NoticeSeverity::kWarning
                                    : NoticeSeverity::kInfo;
  status.reason = std::string(partition.trouble.message());
  status.awaits_leader = awaits_leader ? 1 : 0;
  if (partition.leader >= BrokerId{0}) status.leader = partition.leader.value;
  if (partition.high_watermark >= Offset{0}) status.high_watermark = partition.high_watermark.value;
  status.log_start_offset = partition.tail.start.value;
  status.log_end_offset = partition.tail.end.value;
  status.lag = BackupLagOf(partition);
  return status;
}

}  // namespace

RunStatus BackupStatus::Status() {
  const BackupTotals totals = backup_.Totals();
  RunStatus status{.command = "backup", .started = started_, .bytes = totals.bytes, .records = totals.records};
  status.clusters = {clusters_};
  for (const auto& [name, partition] : backup_.partitions())
    if (!IsInternalTopic(name.topic) || !partition->trouble.ok())
      status.partitions.push_back(BackupStatusOf(*partition));
  for (PartitionStatus& partition : status.partitions) {
    if (!totals.store_is_stalled || partition.severity != NoticeSeverity::kInfo) continue;
    partition.state = NameOf(PartitionState::kDelayed);
    partition.severity = NoticeSeverity::kWarning;
    partition.reason = "the store fails or does not respond";
  }
  BackupFigures& figures =
      status.backup.emplace(BackupFigures{.spool_bytes = totals.spool_bytes, .moments_held = totals.moments_held});
  figures.age_seconds = std::chrono::duration<double>(std::chrono::system_clock::now() - started_).count();
  if (!totals.newest) return status;
  figures.newest_moment = std::chrono::system_clock::time_point(std::chrono::milliseconds(totals.newest->time.value));
  figures.age_seconds = std::max(std::chrono::duration<double>(store_.Now() - *figures.newest_moment).count(), 0.0);
  figures.partitions_lacking = totals.newest->partitions_lacking;
  return status;
}

std::optional<CopyState> BackupStatus::Copied() const {
  int64_t lag = 0;
  size_t lag_unknown = 0;
  for (const auto& [name, partition] : backup_.partitions()) {
    const std::optional<int64_t> of_partition = BackupLagOf(*partition);
    lag += of_partition.value_or(0);
    lag_unknown += of_partition ? 0 : 1;
  }
  return CopyStateOf(backup_.Totals().bytes, lag, lag_unknown);
}

}  // namespace slipstream
