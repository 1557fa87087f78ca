#include "tools/verify/records/restored_comparison.h"

#include <absl/strings/str_cat.h>

#include <deque>
#include <utility>

#include "audit/read_record.h"
#include "fetcher/client/committed_batches.h"
#include "log/base/status.h"
#include "settings/time/point_in_time.h"
#include "tools/backup/read/committed_reader.h"
#include "tools/backup/read/coordinator_state.h"
#include "tools/common/exit_code.h"
#include "tools/common/run_main.h"
#include "tools/mirror/records/outgoing_records.h"
#include "tools/restore/cluster/restore_target.h"

namespace slipstream {
namespace {

// The records that a restore writes of one partition, each with its offset at the target.
class RestorableRecords {
 public:
  RestorableRecords(CommittedReader& reader, const RestorePlan& plan, const TopicPartition& partition, Offset first)
      : reader_(reader),
        wanted_{partition, plan.partitions.at(partition).mark.start},
        place_(first),
        is_compacted_(IsCompacted(plan.source.topics.at(partition.topic))) {}

  bool is_compacted() const { return is_compacted_; }
  Offset place() const { return place_; }  // of Front
  void Pop() {
    records_.pop_front();
    place_ = place_ + 1;
  }
  // Returns nullptr after the last record.
  absl::StatusOr<const ReadRecord*> Front() {
    while (records_.empty() && !wanted_.is_at_end)
      SLIP_RETURN_IF_ERROR(WithBackupExitCode(ReadMore(), ExitCode::kRuntime));
    return records_.empty() ? nullptr : &records_.front();
  }

 private:
  absl::Status ReadMore() {
    SLIP_RETURN_IF_ERROR(reader_.Read({&wanted_, 1}, /*bytes_max=*/1, {}));  // one range
    PartitionData data;
    data.records.bytes = wanted_.batches.empty() ? ByteSpan() : wanted_.batches.front();
    data.aborted_transactions = wanted_.aborted;
    SLIP_RETURN_IF_ERROR(
        ForEachCopiedRecord(data, std::exchange(wanted_.from, wanted_.next), [&](const Record& record) {
          if (record.key || !is_compacted_) records_.push_back(ReadRecord::Of(record));
        }));
    return wanted_.damage;
  }

  CommittedReader& reader_;
  WantedRecords wanted_;
  std::deque<ReadRecord> records_;
  Offset place_;
  const bool is_compacted_;
};

// Compares the cluster's next record. nullptr: it has no more. `start`, `end`: of its log.
absl::StatusOr<std::optional<Difference>> CompareRestoredRecord(const TopicPartition& partition,
                                                                const ReadRecord* found, OffsetRange log,
                                                                RestorableRecords& expected, VerifyReport& report) {
  for (;; expected.Pop()) {
    SLIP_ASSIGN_OR_RETURN(const ReadRecord* const next, expected.Front());
    if (next == nullptr) return std::nullopt;
    const Offset place = expected.place();
    if (found != nullptr && found->offset == place) {
      if (found->print != next->print) return Explain(partition, *next, *found);
      report.CountRecords(partition, 1, found->bytes);
      expected.Pop();
      return std::nullopt;
    }
    if (place < log.from || !expected.is_compacted() || place >= log.to)
      return Difference{partition, next->offset, "record", "has it", absl::StrCat("has none at offset ", place.value)};
  }
}

std::optional<Difference> RestoredDifference(const TopicPartition& partition, const char* field, std::string backup,
                                             std::string cluster) {
  return Difference{partition, std::nullopt, field, std::move(backup), std::move(cluster)};
}

asio::awaitable<absl::StatusOr<std::optional<Difference>>> CompareRestoredPartition(PartitionReader& cluster,
                                                                                    TopicPartition partition,
                                                                                    TopicPartition copy,
                                                                                    RestorableRecords& expected,
                                                                                    VerifyReport& report) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset start, co_await cluster.StartOf(copy));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset end, co_await cluster.EndOf(copy));
  SLIP_CO_ASSIGN_OR_RETURN(const ReadRecord* const first, expected.Front());
  if (first != nullptr && start > expected.place())
    co_return RestoredDifference(
        partition, "start", absl::StrCat("was restored from offset ", expected.place().value),
        absl::StrCat("starts at offset ", start.value, ", so ", start - expected.place(), " records were deleted"));
  CommittedBatches batches(cluster, copy, std::max(start, expected.place()));
  absl::StatusOr<std::optional<Difference>> result = std::optional<Difference>();
  const std::function<void(const Record&)> compare = [&](const Record& record) {
    const ReadRecord found = ReadRecord::Of(record);
    if (result.ok() && !*result) result = CompareRestoredRecord(partition, &found, {start, end}, expected, report);
  };
  while (result.ok() && !*result) {
    SLIP_CO_ASSIGN_OR_RETURN(const ReadRecord* const next, expected.Front());
    if (next == nullptr && end > expected.place())
      co_return RestoredDifference(partition, "end", absl::StrCat("was restored up to offset ", expected.place().value),
                                   absl::StrCat("ends at offset ", end.value));
    if (next == nullptr) break;
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const batch, co_await batches.Next());
    if (batch == nullptr) co_return CompareRestoredRecord(partition, nullptr, {start, end}, expected, report);
    SLIP_CO_RETURN_IF_ERROR(batches.VisitRecords(compare));
  }
  co_return result;
}

// Says beforehand why restored topics may differ from this restore point.
void WarnOfOtherRestores(const RestoreTarget::Checkpoints& checkpoints, const BackupSource& backup,
                         const TopicRenaming& names, const std::vector<TopicPartition>& partitions) {
  const WarningSink& warn = backup.backup().warn;
  const std::string point = backup.backup().NameOfPoint(backup.plan().summary);
  for (const TopicPartition& each : partitions) {
    const auto found = checkpoints.find(names.Of(each));
    if (found == checkpoints.end()) continue;
    const auto& [copy, checkpoint] = *found;
    if (checkpoint.step == RestoreStep::kWriting)
      return warn(absl::StrCat("the restore of topic ", copy.topic, " is not complete; run it again"));
    if (checkpoint.range)
      return warn(absl::StrCat("topic ", copy.topic, " was restored with ", checkpoint.range_flags));
    if (checkpoint.point == point) continue;
    const RestorePointSummary* const other = backup.backup().FindPoint(checkpoint.point);
    return warn(absl::StrCat("topic ", copy.topic, " was restored from another restore point",
                             other == nullptr ? "" : "; add --at '" + FormatPointInTime(other->time) + "'"));
  }
}

asio::awaitable<absl::Status> CompareAllRestored(RestoreTarget& target, const BackupSource& backup,
                                                 const TopicRenaming& names, std::vector<TopicPartition>& partitions,
                                                 VerifyReport& report) {
  SLIP_CO_RETURN_IF_ERROR(co_await target.Open(/*only_looks=*/true));
  WarnOfOtherRestores(target.checkpoints(), backup, names, partitions);
  const RestorePlan& plan = backup.plan();
  const std::string point = backup.backup().NameOfPoint(plan.summary);
  const auto is_restored = [&](const TopicPartition& each) {
    const auto checkpoint = target.checkpoints().find(names.Of(each));
    return checkpoint != target.checkpoints().end() && checkpoint->second.point == point && !checkpoint->second.range;
  };
  std::vector<TopicPartition> restored;
  std::ranges::copy_if(partitions, std::back_inserter(restored), is_restored);
  if (restored.empty()) co_return absl::OkStatus();
  SLIP_CO_ASSIGN_OR_RETURN(const TransactionLedger ledger, ReadLedger(*backup.backup().store, plan));
  std::erase_if(partitions, is_restored);
  backup.StageInOrder(restored);
  for (const TopicPartition& partition : restored) {
    const TopicPartition copy = names.Of(partition);
    backup.staged().Prepare(partition);
    CommittedReader reader(backup.staged(), plan, ledger);
    RestorableRecords expected(reader, plan, partition, target.checkpoints().at(copy).first);
    const auto compared = co_await CompareRestoredPartition(target.reader(), partition, copy, expected, report);
    if (!compared.ok())
      report.AddNotCompared(partition, compared.status());
    else if (*compared)
      report.AddDifference(**compared);
    else
      report.CountPartition(partition);
  }
  co_return absl::OkStatus();
}

}  // namespace

void CompareRestoredPartitions(const BackupSource& backup, const MirroredCluster& cluster, const TopicRenaming& names,
                               std::vector<TopicPartition>& partitions, VerifyReport& report) {
  asio::io_context io(1);
  RestoreTarget target(io, cluster, [](const FollowNotice&) {});
  // The partitions stay in the list then, and their comparison meets the same error.
  RunMain(io, CompareAllRestored(target, backup, names, partitions, report)).IgnoreError();
  target.Close();
}

}  // namespace slipstream
