#include "backup/restore.h"

#include <absl/strings/str_cat.h>

#include <memory>
#include <utility>

#include "backup/read/coordinator_state.h"
#include "backup/read/moment_reader.h"
#include "backup/read/restored_logs.h"
#include "log/status.h"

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

RestoreCosts EstimateCosts(ObjectStore& store, const RestorePlan& plan) {
  RestoreCosts costs;
  for (const PlannedRange& range : plan.ranges) {
    costs.download_bytes += range.size;
    costs.disk_bytes += IsRestored(*range.partition) ? range.size : 0;
  }
  costs.requests = RangeReader(store, plan, plan.RangesOf(IsRestored)).request_count() +
                   RangeReader(store, plan, plan.RangesOf(std::not_fn(IsRestored))).request_count();
  return costs;
}

absl::Status CheckRestoreTarget(FileIo& io, const std::filesystem::path& log_dir) {
  if (!io.Exists(log_dir) || io.Exists(log_dir / kUnfinishedRestore)) return absl::OkStatus();
  for (const bool directories : {true, false}) {
    SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, io.List(log_dir, directories));
    for (const std::string& name : names)
      if (name != "lost+found")
        return absl::FailedPreconditionError(absl::StrCat(
            "log dir ", log_dir.native(), " is not empty: it has ", name,
            ". A restore changes no other data, so choose a new directory; run kafka-storage format afterwards"));
  }
  return absl::OkStatus();
}

absl::StatusOr<RestoreResult> Restore(FileIo& io, ObjectStore& store, const RestorePlan& plan,
                                      const RestoreOptions& options) {
  SLIP_ASSIGN_OR_RETURN(const TransactionLedger ledger, ReadLedger(store, plan));
  SLIP_ASSIGN_OR_RETURN(OffsetsByGroup all_groups, ReadGroups(store, plan, ledger));
  SourceDescription source{.topics = plan.source.topics, .groups = {}};
  SLIP_ASSIGN_OR_RETURN(source.groups, ChooseGroups(std::move(all_groups), plan, options.groups));
  std::unique_ptr<RestoredLogs> logs;
  if (!options.log_dir.empty()) {
    SLIP_RETURN_IF_ERROR(CheckRestoreTarget(io, options.log_dir));
    for (auto& [name, topic] : source.topics)
      if (topic.id.IsZero()) topic.id = Uuid::Random();
    SLIP_ASSIGN_OR_RETURN(logs, RestoredLogs::Create(io, options.log_dir, plan, source));
  }

  RestoreResult result;
  MomentReader reader(store, plan, ledger, IsRestored);
  for (;;) {
    SLIP_ASSIGN_OR_RETURN(const std::optional<MomentReader::Batches> next, reader.Next());
    if (!next) break;
    absl::Status taken = CheckAndCount(next->bytes, /*checks_crcs=*/logs == nullptr, result);  // a log checks itself
    if (taken.ok() && logs != nullptr) taken = logs->Append(*next->partition, next->bytes);
    SLIP_RETURN_IF_ERROR(Annotate(taken, next->partition->ToString()));
    if (options.on_progress) options.on_progress(result.bytes);
  }

  std::map<TopicPartition, Offset> ends;
  for (const auto& [partition, at_moment] : reader.partitions()) {
    ends.emplace(partition, at_moment.end());
    result.committed += at_moment.committed();
    result.aborted += at_moment.aborted();
    result.transactions_are_unsure |=
        at_moment.has_transactions() && !plan.partitions.contains({kTransactionsTopic, 0});
  }
  LimitOffsets(ends, source.groups);
  result.groups = source.groups.size();
  if (logs != nullptr) SLIP_RETURN_IF_ERROR(logs->Finish(source));
  return result;
}

}  // namespace slipstream
