#include "tools/backup/restore.h"

#include <absl/strings/str_cat.h>

#include <memory>
#include <utility>

#include "log/base/status.h"
#include "tools/backup/read/coordinator_state.h"
#include "tools/backup/read/restore_point_reader.h"
#include "tools/backup/read/restored_logs.h"

namespace slipstream {
namespace {

bool IsRestored(const TopicPartition& partition) { return !IsInternalTopic(partition.topic); }

absl::Status CheckAndCount(ByteSpan batches, bool checks_crcs, RestoreResult& result) {
  for (BatchWalker walker(batches); walker.Next();) {
    const RecordBatchView batch = walker.batch();
    if (checks_crcs && !batch.CrcValid())
      return absl::DataLossError(absl::StrCat("the batch at offset ", batch.base_offset().value, " has a wrong CRC"));
    if (!batch.is_control()) result.records += static_cast<uint64_t>(batch.record_count());
  }
  result.bytes += batches.size();
  return absl::OkStatus();
}

// `logs`: nullptr only checks the batches.
absl::Status CopyRestorePoint(RestorePointReader& reader, RestoredLogs* logs, const RestoreOptions& options,
                              RestoreResult& result) {
  for (;;) {
    SLIP_ASSIGN_OR_RETURN(const std::optional<RestorePointReader::Batches> next, reader.Next());
    if (!next) return absl::OkStatus();
    const absl::StatusOr<ByteSpan> fresh = logs == nullptr ? next->bytes : logs->Gather(*next);
    const absl::Status taken =
        fresh.ok() ? CheckAndCount(*fresh, /*checks_crcs=*/logs == nullptr, result) : fresh.status();
    if (!taken.ok()) return Annotate(taken, next->partition->ToString());
    if (logs != nullptr) SLIP_RETURN_IF_ERROR(logs->KeepWriting());
    if (options.on_progress) options.on_progress(result.bytes, result.kept_bytes);
  }
}

}  // namespace

absl::StatusOr<OffsetsByGroup> ChooseGroups(OffsetsByGroup groups, const RestorePlan& plan,
                                            const TopicPatterns& wanted) {
  SLIP_ASSIGN_OR_RETURN(const TopicPatterns backed_up, TopicPatterns::Parse(plan.summary.groups));
  OffsetsByGroup chosen;
  for (auto& [group, offsets] : groups) {
    SLIP_ASSIGN_OR_RETURN(const bool was_wanted, backed_up.Matches(group));
    SLIP_ASSIGN_OR_RETURN(const bool is_wanted, wanted.Matches(group));
    if (was_wanted && is_wanted) chosen.emplace(group, std::move(offsets));
  }
  return chosen;
}

RestoreCosts EstimateCosts(const RestorePlan& plan) {
  RestoreCosts costs{.requests = plan.requests};
  for (const auto& [name, partition] : plan.partitions) {
    costs.download_bytes += partition.ranges.bytes();
    costs.disk_bytes += IsRestored(name) ? partition.ranges.bytes() : 0;
  }
  return costs;
}

absl::StatusOr<RestoreResult> Restore(FileIo& io, ObjectStore& store, const RestorePlan& plan,
                                      const RestoreOptions& options) {
  SLIP_ASSIGN_OR_RETURN(const TransactionLedger ledger, ReadLedger(store, plan));
  SLIP_ASSIGN_OR_RETURN(OffsetsByGroup all_groups, ReadGroups(store, plan, ledger));
  SLIP_ASSIGN_OR_RETURN(OffsetsByGroup groups, ChooseGroups(std::move(all_groups), plan, options.groups));
  RestoreResult result;
  std::unique_ptr<RestoredLogs> logs;
  if (!options.log_dir.empty()) {
    SLIP_ASSIGN_OR_RETURN(logs, RestoredLogs::Open(io, options.log_dir, plan, options.point));
    result.kept_bytes = logs->kept_bytes();
  }
  RestorePointReader::Starts starts;
  for (const auto& [name, partition] : plan.partitions)
    if (IsRestored(name)) starts[name] = logs == nullptr ? Offset{0} : logs->ResumesAt(name);
  RestorePointReader reader(store, plan, ledger, starts);
  const absl::Status copied = CopyRestorePoint(reader, logs.get(), options, result);
  if (!copied.ok() && logs != nullptr) logs->BreakOff();
  SLIP_RETURN_IF_ERROR(copied);

  std::map<TopicPartition, Offset> ends;
  for (const auto& [partition, at_restore_point] : reader.partitions()) {
    ends.emplace(partition, at_restore_point.end());
    result.committed += at_restore_point.committed();
    result.aborted += at_restore_point.aborted();
    result.transactions_are_unsure |=
        at_restore_point.has_transactions() && !plan.partitions.contains({kTransactionsTopic, 0});
  }
  LimitOffsets(ends, groups);
  result.groups = groups.size();
  for (const auto& [group, offsets] : groups) result.group_names.push_back(group);
  if (logs == nullptr) return result;
  SLIP_ASSIGN_OR_RETURN(result.audit, logs->Finish(std::move(groups), ends));
  return result;
}

}  // namespace slipstream
