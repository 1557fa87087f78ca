#include "tools/backup/read/coordinator_state.h"

#include <absl/functional/function_ref.h>

#include <map>
#include <utility>

#include "log/base/status.h"
#include "log/record/compression.h"
#include "log/record/control_record.h"
#include "tools/backup/read/restore_point_reader.h"

namespace slipstream {
namespace {

constexpr size_t kCoordinatorBatchBytesMax = 1 << 30;  // decompressed

absl::Status ForEachRecordOf(const RecordBatchView& batch, absl::FunctionRef<absl::Status(const Record&)> take) {
  std::vector<std::byte> storage;
  SLIP_ASSIGN_OR_RETURN(const ByteSpan plain, PlainRecords(batch, kCoordinatorBatchBytesMax, storage));
  RecordCursor records(batch, plain);
  while (records.Next()) SLIP_RETURN_IF_ERROR(take(records.record()));
  return records.status();
}

absl::Status ForEachBatchOf(const char* topic, ObjectStore& store, const RestorePlan& plan,
                            const TransactionLedger& ledger,
                            absl::FunctionRef<absl::Status(const TopicPartition&, const RecordBatchView&)> take) {
  RestorePointReader::Starts starts;
  for (const auto& [name, partition] : plan.partitions)
    if (name.topic == topic) starts[name] = Offset{0};
  RestorePointReader reader(store, plan, ledger, starts);
  for (;;) {
    SLIP_ASSIGN_OR_RETURN(const std::optional<RestorePointReader::Batches> next, reader.Next());
    if (!next) return absl::OkStatus();
    for (BatchWalker walker(next->bytes); walker.Next();)
      SLIP_RETURN_IF_ERROR(Annotate(take(*next->partition, walker.batch()), next->partition->ToString()));
  }
}

// Replays __consumer_offsets as a coordinator does.
class OffsetReplay {
 public:
  absl::Status Apply(const TopicPartition& partition, const PartitionMark& mark, const RecordBatchView& batch) {
    // An application commits after it has written its output, which may be beyond the ends that were asked for
    // meanwhile.
    if (!batch.is_transactional() && batch.base_offset() >= mark.earlier_end) return absl::OkStatus();
    const std::pair transaction(partition.partition, batch.producer_id());
    if (batch.is_control()) {
      SLIP_ASSIGN_OR_RETURN(const std::optional<TransactionMarker> marker, ReadTransactionMarker(batch));
      if (marker && marker->type == ControlType::kCommit)
        for (Commit& commit : open_[transaction]) Apply(std::move(commit));
      open_.erase(transaction);
      return absl::OkStatus();
    }
    return ForEachRecordOf(batch, [&](const Record& record) -> absl::Status {
      SLIP_ASSIGN_OR_RETURN(std::optional<OffsetRecord> parsed, ParseOffsetRecord(record));
      if (parsed && batch.is_transactional())
        open_[transaction].push_back({record.offset, *std::move(parsed)});
      else if (parsed)
        Apply({record.offset, *std::move(parsed)});
      return absl::OkStatus();
    });
  }

  OffsetsByGroup Finish() const {
    OffsetsByGroup groups;
    for (const auto& [key, commit] : newest_)
      if (commit.record.committed && commit.record.committed->offset >= Offset{0})
        groups[key.first][key.second] = *commit.record.committed;
    return groups;
  }

 private:
  struct Commit {
    Offset written_at;
    OffsetRecord record;
  };
  // The later record wins, even if the transaction of an earlier one ends after it.
  void Apply(Commit commit) {
    Commit& newest = newest_[{commit.record.group, commit.record.partition}];
    if (commit.written_at > newest.written_at) newest = std::move(commit);
  }

  std::map<std::pair<std::string, TopicPartition>, Commit> newest_;
  std::map<std::pair<int32_t, int64_t>, std::vector<Commit>> open_;  // by partition and producer
};

}  // namespace

absl::StatusOr<TransactionLedger> ReadLedger(ObjectStore& store, const RestorePlan& plan) {
  TransactionLedger ledger;
  const auto take = [&](const TopicPartition& partition, const RecordBatchView& batch) {
    const Offset line = plan.partitions.at(partition).mark.earlier_end;
    return ForEachRecordOf(batch, [&](const Record& record) -> absl::Status {
      SLIP_ASSIGN_OR_RETURN(const std::optional<TransactionLogRecord> parsed, ParseTransactionRecord(record));
      if (parsed) ledger.Apply(*parsed, record.timestamp, record.offset < line);
      return absl::OkStatus();
    });
  };
  SLIP_RETURN_IF_ERROR(ForEachBatchOf(kTransactionsTopic, store, plan, TransactionLedger(), take));
  return ledger;
}

absl::StatusOr<OffsetsByGroup> ReadGroups(ObjectStore& store, const RestorePlan& plan,
                                          const TransactionLedger& ledger) {
  if (!plan.partitions.contains({kOffsetsTopic, 0})) return plan.source.groups;
  OffsetReplay replay;
  SLIP_RETURN_IF_ERROR(ForEachBatchOf(kOffsetsTopic, store, plan, ledger,
                                      [&](const TopicPartition& partition, const RecordBatchView& batch) {
                                        return replay.Apply(partition, plan.partitions.at(partition).mark, batch);
                                      }));
  return replay.Finish();
}

}  // namespace slipstream
