#include "tool/backup/earlier_writes.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "log/status.h"

namespace slipstream {
namespace {

class EarlierWritesReader {
 public:
  explicit EarlierWritesReader(const AppendRequest& request)
      : request_(request), backup_(request.backup), name_(request.in_use.name), words_(request.Words()) {}

  absl::StatusOr<EarlierWrites> Read() {
    SLIP_RETURN_IF_ERROR(ReadEarlierAppends());
    for (const auto& [to, note] : request_.target.notes())
      if (IsChosen(to)) SLIP_RETURN_IF_ERROR(ReadEarlierRestore(to.partition, note));
    return std::move(writes_);
  }

 private:
  bool IsChosen(const TopicPartition& to) const {
    return to.topic == name_ && request_.in_use.partitions.contains(to.partition) && request_.IsChosen(to.partition);
  }

  absl::Status ReadEarlierAppends() {
    for (const auto& [to, note] : request_.target.appends()) {
      if (!IsChosen(to)) continue;
      for (NotedWrite& write : note.AllAppends()) writes_.all.push_back({to.partition, std::move(write)});
      if (note.step == RestoreStep::kWriting || (writes_.noted == nullptr && IsOfThisCommand(note)))
        writes_.noted = &note;
    }
    for (const auto& [to, note] : request_.target.appends()) {
      if (!IsChosen(to)) continue;
      if (IsOfThisCommand(note) && writes_.noted->point == note.point)
        writes_.own_notes[to] = note;
      else if (note.step == RestoreStep::kWriting)
        return RefuseUnfinished(note);
    }
    return absl::OkStatus();
  }

  bool IsOfThisCommand(const RestoreNote& note) const {
    return note.source_topic == request_.topic && note.range_flags == words_ &&
           backup_.FindPoint(note.point) != nullptr;
  }

  absl::Status RefuseUnfinished(const RestoreNote& note) const {
    return absl::FailedPreconditionError(absl::StrCat(
        "topic ", name_, " has an unfinished append",
        backup_.FindPoint(note.point) == nullptr
            ? " from a moment that this backup lacks; finish it with its own backup, if that still has the moment"
            : absl::StrCat("; finish it first, from topic ", note.source_topic, " and with ",
                           note.range_flags.empty() ? "no --at and no range" : note.range_flags),
        ". If it cannot finish, delete the topic's offsets in group ", kAppendNotesGroup,
        "; the next append then duplicates what earlier ones wrote, unless you give a range"));
  }

  absl::Status ReadEarlierRestore(int32_t partition, const RestoreNote& note) {
    if (note.step == RestoreStep::kWriting)
      return absl::FailedPreconditionError(
          absl::StrCat("topic ", name_,
                       " has an unfinished restore, whose records an append would duplicate. Restore under another "
                       "name with --topic-prefix; only if no producer has written since, you can finish it without "
                       "--append"));
    if (note.source_topic != request_.topic) return absl::OkStatus();
    writes_.has_unknown_restore |= backup_.FindPoint(note.point) == nullptr;
    SLIP_ASSIGN_OR_RETURN(std::optional<EarlierWrite> restored, FindRestoredRecords(request_, partition, note));
    if (!restored) return absl::OkStatus();
    SLIP_RETURN_IF_ERROR(CheckNotRestoredSince(partition, restored->noted));
    writes_.all.push_back(*std::move(restored));
    return absl::OkStatus();
  }

  // An append that has stopped before its first batch leaves an empty partition, which a restore accepts.
  absl::Status CheckNotRestoredSince(int32_t partition, const NotedWrite& restored) const {
    const auto found = writes_.own_notes.find({name_, partition});
    if (found == writes_.own_notes.end()) return absl::OkStatus();
    const AppendNote& append = *found->second.append;
    // It has chosen with the restore in mind, unless its checkpoint lies before the restored records.
    if (found->second.step != RestoreStep::kWriting || append.life != restored.life ||
        append.checkpoint >= restored.at_target.to || append.chosen.Without(restored.records) == append.chosen)
      return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("topic ", name_,
                     " has an unfinished append of records that were restored since; delete the topic's offsets in "
                     "group ",
                     kAppendNotesGroup));
  }

  const AppendRequest& request_;
  const OpenedBackup& backup_;
  const std::string& name_;  // at the target
  const std::string words_;
  EarlierWrites writes_;
};

}  // namespace

absl::StatusOr<std::optional<EarlierWrite>> FindRestoredRecords(const AppendRequest& request, int32_t partition,
                                                                const RestoreNote& note) {
  const MomentSummary* const point = request.backup.FindPoint(note.point);
  if (point == nullptr) return std::nullopt;
  const size_t moment = request.IndexOf(point);
  SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, request.moments.At(request.topic, moment));
  if (then == nullptr || !then->marks.contains(partition)) return std::nullopt;
  const PartitionMark& mark = then->marks.at(partition);
  NotedWrite restored{.life = request.LifeOf(*then),
                      .records = RecordSet(note.range.value_or(OffsetRange{mark.start, mark.end})),
                      .at_target = {note.first, note.next.target},
                      .count = note.next.target - note.first,
                      .has_unknown_hole = note.has_hole};
  if (restored.records.empty()) return std::nullopt;
  return EarlierWrite{partition, std::move(restored), moment};
}

absl::StatusOr<EarlierWrites> ReadEarlierWrites(const AppendRequest& request) {
  return EarlierWritesReader(request).Read();
}

}  // namespace slipstream
