#include "tool/backup/earlier_writes.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/status.h"
#include "settings/printable.h"

namespace slipstream {
namespace {

class EarlierWritesReader {
 public:
  EarlierWritesReader(const AppendSides& sides, const AppendRequest& request)
      : backup_(sides.backup),
        moments_(sides.moments),
        target_(sides.target),
        topic_(request.topic),
        in_use_(request.in_use),
        partitions_(request.partitions),
        words_(request.words) {}

  absl::StatusOr<EarlierWrites> Read() {
    SLIP_RETURN_IF_ERROR(ReadEarlierAppends());
    SLIP_RETURN_IF_ERROR(ReadEarlierRestores());
    return std::move(writes_);
  }

 private:
  bool IsChosen(int32_t partition) const {
    return partitions_.empty() || std::ranges::count(partitions_, partition) > 0;
  }

  absl::Status ReadEarlierAppends() {
    for (const auto& [number, log] : in_use_.partitions) {
      const auto found = target_.appends().find({in_use_.name, number});
      if (!IsChosen(number) || found == target_.appends().end()) continue;
      const RestoreNote& note = found->second;
      writes_.taken[number] = note.AppendedRanges();
      if (note.step == RestoreStep::kWriting || (writes_.noted == nullptr && IsOfThisCommand(note)))
        writes_.noted = &note;
    }
    for (const auto& [number, ranges] : writes_.taken) {
      const RestoreNote& note = target_.appends().at({in_use_.name, number});
      if (IsOfThisCommand(note) && writes_.noted->point == note.point)
        writes_.own_notes[{in_use_.name, number}] = note;
      else if (note.step == RestoreStep::kWriting)
        return RefuseUnfinished(note);
    }
    return absl::OkStatus();
  }

  bool IsOfThisCommand(const RestoreNote& note) const {
    return note.source_topic == topic_ && note.range_flags == words_ && backup_.FindPoint(note.point) != nullptr;
  }

  absl::Status RefuseUnfinished(const RestoreNote& note) const {
    return absl::FailedPreconditionError(absl::StrCat(
        "topic ", in_use_.name, " has an unfinished append",
        backup_.FindPoint(note.point) == nullptr
            ? " from a moment that this backup lacks; finish it with its own backup, if that still has the moment"
            : absl::StrCat("; finish it first, from topic ", note.source_topic, " and with ",
                           note.range_flags.empty() ? "no --at and no range" : note.range_flags)));
  }

  absl::Status ReadEarlierRestores() {
    for (const auto& [number, log] : in_use_.partitions) {
      const auto found = target_.notes().find({in_use_.name, number});
      if (!IsChosen(number) || found == target_.notes().end()) continue;
      const RestoreNote& note = found->second;
      if (note.step == RestoreStep::kWriting)
        return absl::FailedPreconditionError(
            absl::StrCat("topic ", in_use_.name,
                         " has an unfinished restore, whose records an append would duplicate; finish it "
                         "without --append, or restore under another name"));
      if (note.source_topic != topic_) continue;
      const MomentSummary* const point = backup_.FindPoint(note.point);
      writes_.has_unknown_restore |= point == nullptr;
      if (point == nullptr) continue;
      SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then,
                            moments_.At(topic_, static_cast<size_t>(point - backup_.history.moments.data())));
      if (then == nullptr || !then->marks.contains(number)) continue;
      const PartitionMark& mark = then->marks.at(number);
      writes_.taken[number].push_back(
          {NameOfLife(backup_, topic_, *then), note.range.value_or(OffsetRange{mark.start, mark.end})});
      SLIP_RETURN_IF_ERROR(CheckNotRestoredSince(number, writes_.taken[number].back()));
    }
    return absl::OkStatus();
  }

  // An append that has stopped before its first batch leaves an empty partition, which a restore accepts.
  absl::Status CheckNotRestoredSince(int32_t partition, const RangeOfLife& restored) const {
    const auto found = writes_.own_notes.find({in_use_.name, partition});
    if (found == writes_.own_notes.end()) return absl::OkStatus();
    const RestoreNote& note = found->second;
    if (note.step != RestoreStep::kWriting || note.append->life != restored.life ||
        std::max(note.range->from, restored.offsets.from) >= std::min(note.range->to, restored.offsets.to))
      return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("topic ", in_use_.name,
                     " has an unfinished append of records that were restored since; delete the topic's offsets in "
                     "group ",
                     kAppendNotesGroup));
  }

  const OpenedBackup& backup_;
  TopicMoments& moments_;
  const RestoreTarget& target_;
  const std::string& topic_;
  const TopicInUse& in_use_;
  const std::vector<int32_t>& partitions_;
  const std::string& words_;
  EarlierWrites writes_;
};

}  // namespace

absl::StatusOr<EarlierWrites> ReadEarlierWrites(const AppendSides& sides, const AppendRequest& request) {
  return EarlierWritesReader(sides, request).Read();
}

std::string NameOfLife(const OpenedBackup& backup, const std::string& topic, const TopicAtMoment& then) {
  return then.described.id.IsZero() ? absl::StrCat(Printable(backup.catalog.head().header.cluster_id), "/", topic)
                                    : then.described.id.ToString();
}

}  // namespace slipstream
