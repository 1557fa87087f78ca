#include "tools/restore/append/earlier_writes.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

class EarlierWritesReader {
 public:
  explicit EarlierWritesReader(const AppendRequest& request)
      : request_(request), backup_(request.backup), name_(request.in_use.name), words_(request.Words()) {}

  absl::StatusOr<EarlierWrites> Read() {
    SLIP_RETURN_IF_ERROR(ReadEarlierAppends());
    for (const auto& [to, checkpoint] : request_.target.restores)
      if (IsChosen(to)) SLIP_RETURN_IF_ERROR(ReadEarlierRestore(to.partition, checkpoint));
    return std::move(writes_);
  }

 private:
  bool IsChosen(const TopicPartition& to) const {
    return to.topic == name_ && request_.in_use.partitions.contains(to.partition) && request_.IsChosen(to.partition);
  }

  absl::Status ReadEarlierAppends() {
    for (const auto& [to, checkpoint] : request_.target.appends) {
      if (!IsChosen(to)) continue;
      for (FinishedWrite& write : checkpoint.AllAppends()) writes_.all.push_back({to.partition, std::move(write)});
      if (checkpoint.step == RestoreStep::kWriting || (writes_.noted == nullptr && IsOfThisCommand(checkpoint)))
        writes_.noted = &checkpoint;
    }
    for (const auto& [to, checkpoint] : request_.target.appends) {
      if (!IsChosen(to)) continue;
      if (IsOfThisCommand(checkpoint) && writes_.noted->point == checkpoint.point)
        writes_.own_checkpoints[to] = checkpoint;
      else if (checkpoint.step == RestoreStep::kWriting)
        return RefuseUnfinished(checkpoint);
    }
    return absl::OkStatus();
  }

  bool IsOfThisCommand(const RestoreCheckpoint& checkpoint) const {
    return checkpoint.source_topic == request_.topic && checkpoint.range_flags == words_ &&
           backup_.FindPoint(checkpoint.point) != nullptr;
  }

  absl::Status RefuseUnfinished(const RestoreCheckpoint& checkpoint) const {
    return absl::FailedPreconditionError(absl::StrCat(
        "topic ", name_, " has an unfinished append",
        backup_.FindPoint(checkpoint.point) == nullptr
            ? " from a restore point that this backup lacks; finish it with its own backup, if that still has it"
            : absl::StrCat("; finish it first, from topic ", checkpoint.source_topic, " and with ",
                           checkpoint.range_flags.empty() ? "no --at and no range" : checkpoint.range_flags),
        ". If it cannot finish, delete the topic's offsets in group ", kAppendCheckpointsGroup,
        ", and give the next append a range without the records that the topic already has"));
  }

  absl::Status ReadEarlierRestore(int32_t partition, const RestoreCheckpoint& checkpoint) {
    if (checkpoint.step == RestoreStep::kWriting)
      return absl::FailedPreconditionError(
          absl::StrCat("topic ", name_,
                       " has an unfinished restore, whose records an append would duplicate. Restore under another "
                       "name with --topic-prefix; only if no producer has written since, you can finish it without "
                       "--append"));
    if (checkpoint.source_topic != request_.topic) return absl::OkStatus();
    writes_.has_unknown_restore |= backup_.FindPoint(checkpoint.point) == nullptr;
    SLIP_ASSIGN_OR_RETURN(std::optional<EarlierWrite> restored, FindRestoredRecords(request_, partition, checkpoint));
    if (!restored) return absl::OkStatus();
    SLIP_RETURN_IF_ERROR(CheckNotRestoredSince(partition, restored->noted));
    writes_.all.push_back(*std::move(restored));
    return absl::OkStatus();
  }

  // An append that has stopped before its first batch leaves an empty partition, which a restore accepts.
  absl::Status CheckNotRestoredSince(int32_t partition, const FinishedWrite& restored) const {
    const auto found = writes_.own_checkpoints.find({name_, partition});
    if (found == writes_.own_checkpoints.end()) return absl::OkStatus();
    const AppendCheckpoint& append = *found->second.append;
    // It has chosen with the restore in mind, unless its checkpoint lies before the restored records.
    if (found->second.step != RestoreStep::kWriting || append.life != restored.life ||
        append.counted_to >= restored.at_target.to || append.chosen.Without(restored.records) == append.chosen)
      return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("topic ", name_,
                     " has an unfinished append of records that were restored since; delete the topic's offsets in "
                     "group ",
                     kAppendCheckpointsGroup));
  }

  const AppendRequest& request_;
  const OpenedBackup& backup_;
  const std::string& name_;  // at the target
  const std::string words_;
  EarlierWrites writes_;
};

}  // namespace

absl::StatusOr<std::optional<EarlierWrite>> FindRestoredRecords(const AppendRequest& request, int32_t partition,
                                                                const RestoreCheckpoint& checkpoint) {
  const RestorePointSummary* const point = request.backup.FindPoint(checkpoint.point);
  if (point == nullptr) return std::nullopt;
  const size_t restore_point = request.IndexOf(point);
  SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const then, request.restore_points.At(request.topic, restore_point));
  if (then == nullptr || !then->marks.contains(partition)) return std::nullopt;
  const PartitionMark& mark = then->marks.at(partition);
  FinishedWrite restored{.life = request.LifeOf(*then),
                         .records = RecordSet(checkpoint.range.value_or(OffsetRange{mark.start, mark.end})),
                         .at_target = {checkpoint.first, checkpoint.next.target},
                         .count = checkpoint.next.target - checkpoint.first,
                         .has_unknown_hole = checkpoint.has_hole};
  if (restored.records.empty()) return std::nullopt;
  return EarlierWrite{partition, std::move(restored), restore_point};
}

absl::StatusOr<EarlierWrites> ReadEarlierWrites(const AppendRequest& request) {
  return EarlierWritesReader(request).Read();
}

}  // namespace slipstream
