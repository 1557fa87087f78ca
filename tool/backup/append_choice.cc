#include "tool/backup/append_choice.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "audit/deletion_rules.h"
#include "log/status.h"
#include "settings/printable.h"
#include "settings/time/point_in_time.h"
#include "tool/backup/restore_ranges.h"

namespace slipstream {
namespace {

// A limit that a moment does not know was the brokers' default, and counts as longer than any other.
bool HasShorterRetention(const TopicSettings& one, const TopicSettings& other) {
  return std::ranges::any_of(one, [&](const auto& limit) {
    const auto found = other.find(limit.first);
    return DeletesMore(limit.first, limit.second, found == other.end() ? "-1" : found->second);
  });
}

class AppendChooser {
 public:
  AppendChooser(const AppendSides& sides, const std::string& topic, const TopicInUse& in_use, const RestoreFlags& flags)
      : backup_(sides.backup),
        moments_(sides.moments),
        target_(sides.target),
        topic_(topic),
        in_use_(in_use),
        flags_(flags),
        words_(absl::StripAsciiWhitespace(
            absl::StrCat(flags.at.empty() ? "" : "--at '" + flags.at + "' ", RangeFlagsOf(flags)))) {}

  absl::StatusOr<AppendChoice> Choose() {
    SLIP_RETURN_IF_ERROR(ReadEarlierAppends());
    SLIP_RETURN_IF_ERROR(ReadEarlierRestores());
    SLIP_ASSIGN_OR_RETURN(const std::optional<Span> span, FindSpan());
    if (span) SLIP_RETURN_IF_ERROR(TakeSpan(*span));
    if (choice_.moment == nullptr && choice_.remarks.empty())
      choice_.remarks.push_back(absl::StrCat("topic ", in_use_.name, " lacks no record ",
                                             words_.empty() ? "of this backup" : "that " + words_ + " chooses",
                                             ", except those that were restored or appended before"));
    return std::move(choice_);
  }

 private:
  struct Span {
    size_t since = 0, moment = 0;  // as in AppendChoice
  };
  using FoundSpan = absl::StatusOr<std::optional<Span>>;

  size_t IndexOf(const MomentSummary* moment) const {
    return static_cast<size_t>(moment - backup_.history.moments.data());
  }
  std::string AtFlagOf(size_t moment) const {
    return absl::StrCat("--at '", FormatMomentTime(backup_.history.moments[moment].time), "'");
  }
  bool IsChosen(int32_t partition) const {
    return flags_.partitions.empty() || std::ranges::count(flags_.partitions, partition) > 0;
  }
  const std::string& cluster_id() const { return backup_.catalog.head().header.cluster_id; }
  bool HasIdsOfTarget(const TopicAtMoment& then) const {
    return cluster_id() == target_.metadata().cluster_id && topic_ == in_use_.name && !then.described.id.IsZero() &&
           !in_use_.id.IsZero();
  }
  bool IsSameTopic(const TopicAtMoment* then) const {
    return then != nullptr && HasIdsOfTarget(*then) && then->described.id == in_use_.id;
  }
  // Returns true if the ids tell which of its records the target lacks.
  bool CanTell(const TopicAtMoment& then) const {
    return IsSameTopic(&then) || (HasIdsOfTarget(then) && !has_unknown_restore_);
  }
  std::string LifeOf(const TopicAtMoment& then) const {
    return then.described.id.IsZero() ? absl::StrCat(Printable(cluster_id()), "/", topic_)
                                      : then.described.id.ToString();
  }

  absl::Status ReadEarlierAppends() {
    for (const auto& [number, log] : in_use_.partitions) {
      const auto found = target_.appends().find({in_use_.name, number});
      if (!IsChosen(number) || found == target_.appends().end()) continue;
      const RestoreNote& note = found->second;
      taken_[number] = note.AppendedRanges();
      if (note.step == RestoreStep::kWriting || (noted_ == nullptr && IsOfThisCommand(note))) noted_ = &note;
    }
    for (const auto& [number, ranges] : taken_) {
      const RestoreNote& note = target_.appends().at({in_use_.name, number});
      if (IsOfThisCommand(note) && noted_->point == note.point)
        choice_.notes[{in_use_.name, number}] = note;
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
      has_unknown_restore_ |= point == nullptr;
      if (point == nullptr) continue;
      SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, moments_.At(topic_, IndexOf(point)));
      if (then == nullptr || !then->marks.contains(number)) continue;
      const PartitionMark& mark = then->marks.at(number);
      taken_[number].push_back({LifeOf(*then), note.range.value_or(OffsetRange{mark.start, mark.end})});
      SLIP_RETURN_IF_ERROR(CheckNotRestoredSince(number, taken_[number].back()));
    }
    return absl::OkStatus();
  }

  // An append that has stopped before its first batch leaves an empty partition, which a restore accepts.
  absl::Status CheckNotRestoredSince(int32_t partition, const RangeOfLife& restored) const {
    const auto found = choice_.notes.find({in_use_.name, partition});
    if (found == choice_.notes.end()) return absl::OkStatus();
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

  FoundSpan FindSpan() {
    if (noted_ != nullptr) {
      const MomentSummary *const moment = backup_.FindPoint(noted_->point),
                                 *since = backup_.FindPoint(noted_->append->since);
      return std::optional(Span{IndexOf(since != nullptr ? since : moment), IndexOf(moment)});
    }
    const MomentSummary* const at = backup_.Choose(flags_.at);
    if (at == nullptr) return backup_.Plan(flags_.at, AnyPartition).status();  // which says why
    SLIP_ASSIGN_OR_RETURN(const std::optional<size_t> last, moments_.FindLastWith(topic_, IndexOf(at) + 1));
    if (!last || (!flags_.at.empty() && *last != IndexOf(at))) {
      choice_.remarks.push_back(absl::StrCat("the backup has no topic ", topic_,
                                             flags_.at.empty() ? "" : " at that time",
                                             last ? "; it is last in " + AtFlagOf(*last) : ""));
      return std::nullopt;
    }
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, moments_.At(topic_, *last));
    if (!CanTell(*then) && RangeFlagsOf(flags_).empty()) return AskForRange();
    if (flags_.at.empty() && CanTell(*then)) return SearchFrom(*last);
    return std::optional(Span{*last, *last});
  }

  absl::Status AskForRange() const {
    return absl::FailedPreconditionError(absl::StrCat(
        "it is not known which records topic ", in_use_.name,
        " lacks: it has another name or cluster than in the "
        "backup, has no id, or was restored. Choose them with --from-time and --to-time, or all with --from-offset 0"));
  }

  // Returns the newest moment that has records which the target lacks. REQUIRES: `last` has the topic.
  FoundSpan SearchFrom(size_t last) {
    std::optional<size_t> newest_of_same;
    for (std::optional<size_t> moment = last; moment;) {
      SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, moments_.At(topic_, *moment));
      if (!CanTell(*then) && RangeFlagsOf(flags_).empty()) return AskForRange();
      std::optional<size_t> before;
      if (IsSameTopic(then)) {
        newest_of_same = newest_of_same.value_or(*moment);
        SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const newest, moments_.At(topic_, *newest_of_same));
        const auto ends_search = [&](const TopicAtMoment* each) { return !IsSameTopic(each) || Lacks(*each, *newest); };
        SLIP_ASSIGN_OR_RETURN(before, moments_.FindLast(topic_, *moment + 1, ends_search));
        if (!before) break;
        SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const found, moments_.At(topic_, *before));
        if (IsSameTopic(found)) return ReachBack({*before, *newest_of_same});
      } else {
        if (Lacks(*then, *then)) return std::optional(Span{*moment, *moment});
        SLIP_ASSIGN_OR_RETURN(before, moments_.FindBeforeLife(topic_, *moment));
        if (!before) break;
      }
      SLIP_ASSIGN_OR_RETURN(moment, moments_.FindLastWith(topic_, *before + 1));
    }
    return std::nullopt;
  }

  // A wrong retention deletes in many steps, so the records begin where the log started before it was set. A range may
  // begin in any moment.
  FoundSpan ReachBack(Span span) {
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, moments_.At(topic_, span.since));
    const TopicSettings wrong = RetentionOf(then->described);
    TopicSettings present;
    for (const auto& [name, setting] : in_use_.settings) present[name] = setting.value.value_or("-1");
    if (flags_.from_offset || !flags_.from_time.empty()) {
      SLIP_ASSIGN_OR_RETURN(const std::optional<size_t> before, moments_.FindBeforeLife(topic_, span.since));
      span.since = before ? *before + 1 : 0;
    } else if (HasShorterRetention(wrong, present)) {
      const auto ends_search = [&](const TopicAtMoment* each) {
        return !IsSameTopic(each) || HasShorterRetention(wrong, RetentionOf(each->described));
      };
      SLIP_ASSIGN_OR_RETURN(const std::optional<size_t> before, moments_.FindLast(topic_, span.since, ends_search));
      SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const found, moments_.At(topic_, before.value_or(span.since)));
      if (IsSameTopic(found)) span.since = before.value_or(span.since);
    }
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const since, moments_.At(topic_, span.since));
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const newest, moments_.At(topic_, span.moment));
    // After a new copy or a truncation the newest moment may not know the branches of the older records.
    for (const auto& [number, mark] : since->marks) {
      const BranchId oldest =
          mark.lineage.ancestors.empty() ? mark.lineage.branch : mark.lineage.ancestors.front().branch;
      if (!newest->marks.contains(number) || newest->marks.at(number).lineage.EndOf(oldest) < Offset{0})
        span.moment = span.since;
    }
    return std::optional(span);
  }

  PartitionRanges RangesOf(const TopicAtMoment& since, const TopicAtMoment& then) const {
    PartitionRanges ranges;
    for (const auto& [number, mark] : then.marks) {
      if (!IsChosen(number)) continue;
      const Offset from = since.marks.contains(number) ? since.marks.at(number).start : Offset{0};
      const bool may_have_some = IsSameTopic(&then) && in_use_.partitions.contains(number);
      const Offset to = may_have_some ? std::min(mark.end, in_use_.partitions.at(number).start) : mark.end;
      ranges[{topic_, number}] = LimitByOffsetFlags({std::min(from, to), to}, flags_);
    }
    return ranges;
  }

  std::vector<OffsetRange> LeaveOutTaken(const TopicAtMoment& then, int32_t partition, OffsetRange range) const {
    const auto found = taken_.find(partition);
    return LeaveOutRanges({LifeOf(then), range}, found == taken_.end() ? std::vector<RangeOfLife>() : found->second);
  }

  bool Lacks(const TopicAtMoment& since, const TopicAtMoment& then) const {
    return std::ranges::any_of(RangesOf(since, then), [&](const auto& each) {
      return !LeaveOutTaken(then, each.first.partition, each.second).empty();
    });
  }

  absl::Status TakeSpan(Span span) {
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const since, moments_.At(topic_, span.since));
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, moments_.At(topic_, span.moment));
    if (since == nullptr || then == nullptr) return absl::DataLossError("the catalog has lost a topic of a moment");
    const MomentSummary& moment = backup_.history.moments[span.moment];
    PartitionRanges ranges = RangesOf(*since, *then);
    std::erase_if(ranges, [&](const auto& each) {
      return choice_.notes.contains({in_use_.name, each.first.partition});
    });
    if (!ranges.empty()) {
      SLIP_ASSIGN_OR_RETURN(ranges, LimitByTimeFlags(backup_, moment, std::move(ranges), flags_));
    }
    bool has_records = noted_ != nullptr;
    for (const auto& [name, range] : ranges) {
      const TopicPartition to{in_use_.name, name.partition};
      const std::vector<OffsetRange> left = LeaveOutTaken(*then, name.partition, range);
      if (left.size() > 1)
        return absl::FailedPreconditionError(
            absl::StrCat(to.ToString(), " has got offsets ", left[0].to.value, " to ", left[1].from.value - 1,
                         " before; append those before and after them with two ranges"));
      has_records |= !left.empty();
      RestoreNote& note = choice_.notes[to];
      note.point = backup_.NameOfPoint(moment);
      note.source_topic = topic_;
      note.target_topic_id = in_use_.id;
      note.range_flags = words_;
      note.range = left.empty() ? OffsetRange{range.to, range.to} : left.front();
      note.append =
          AppendNote{.life = LifeOf(*then), .since = backup_.NameOfPoint(backup_.history.moments[span.since])};
      if (target_.appends().contains(to)) note.append->earlier = target_.appends().at(to).AppendedRanges();
    }
    if (!has_records) return absl::OkStatus();
    choice_.moment = &moment;
    choice_.since = &backup_.history.moments[span.since];
    choice_.is_same_topic = IsSameTopic(then);
    choice_.described = then->described;
    if (span.since < backup_.history.marked)
      choice_.remarks.emplace_back("the moment is marked for deletion; to keep it, prune with a longer --keep first");
    return RemarkOnOthers(span, *then);
  }

  absl::Status RemarkOnOthers(Span span, const TopicAtMoment& then) {
    if (choice_.is_same_topic) {
      int64_t later = 0;
      for (const auto& [number, log] : in_use_.partitions)
        if (IsChosen(number) && then.marks.contains(number))
          later += std::max<int64_t>(log.start - then.marks.at(number).end, 0);
      if (later > 0 && noted_ == nullptr && !flags_.to_offset && flags_.to_time.empty())
        choice_.remarks.push_back(absl::StrCat("topic ", topic_, " has also deleted ", later,
                                               " later offsets, which this moment does not have"));
      return absl::OkStatus();
    }
    if (!flags_.at.empty()) return absl::OkStatus();
    SLIP_ASSIGN_OR_RETURN(const std::optional<size_t> before, moments_.FindBeforeLife(topic_, span.moment));
    SLIP_ASSIGN_OR_RETURN(const std::optional<size_t> earlier, moments_.FindLastWith(topic_, before ? *before + 1 : 0));
    if (!earlier) return absl::OkStatus();
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const other, moments_.At(topic_, *earlier));
    if (other->described.id != then.described.id && Lacks(*other, *other))
      choice_.remarks.push_back(absl::StrCat("an even earlier topic ", topic_, " is last in ", AtFlagOf(*earlier)));
    return absl::OkStatus();
  }

  const OpenedBackup& backup_;
  TopicMoments& moments_;
  const RestoreTarget& target_;
  const std::string& topic_;
  const TopicInUse& in_use_;
  const RestoreFlags& flags_;
  const std::string words_;                            // --at and the range
  std::map<int32_t, std::vector<RangeOfLife>> taken_;  // what restores and appends have written into the partitions
  const RestoreNote* noted_ = nullptr;                 // by an earlier run of this command
  bool has_unknown_restore_ = false;                   // from a moment that this backup lacks
  AppendChoice choice_;
};

}  // namespace

absl::StatusOr<AppendChoice> ChooseAppend(const AppendSides& sides, const std::string& topic, const TopicInUse& in_use,
                                          const RestoreFlags& flags) {
  return WithBackupExitCode(AppendChooser(sides, topic, in_use, flags).Choose(), ExitCode::kCannotStart);
}

}  // namespace slipstream
