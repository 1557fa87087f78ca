#include "tool/backup/append_choice.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <compare>
#include <map>
#include <optional>
#include <utility>

#include "audit/deletion_rules.h"
#include "log/status.h"
#include "settings/time/point_in_time.h"
#include "tool/backup/earlier_writes.h"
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
    SLIP_ASSIGN_OR_RETURN(
        earlier_, ReadEarlierWrites({backup_, moments_, target_}, {topic_, in_use_, flags_.partitions, words_}));
    choice_.notes = earlier_.own_notes;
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
    auto operator<=>(const Span&) const = default;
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
    return IsSameTopic(&then) || (HasIdsOfTarget(then) && !earlier_.has_unknown_restore);
  }
  std::string LifeOf(const TopicAtMoment& then) const { return NameOfLife(backup_, topic_, then); }

  FoundSpan FindSpan() {
    if (earlier_.noted != nullptr) {
      const MomentSummary *const moment = backup_.FindPoint(earlier_.noted->point),
                                 *since = backup_.FindPoint(earlier_.noted->append->since);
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
        if (IsSameTopic(found)) {
          SLIP_ASSIGN_OR_RETURN(const std::optional<Span> span, SearchSameTopic({*before, *newest_of_same}));
          if (span) return span;
          SLIP_ASSIGN_OR_RETURN(before, moments_.FindBeforeLife(topic_, *before));
        }
      } else {
        if (Lacks(*then, *then)) {
          const Span span{*moment, *moment};
          SLIP_ASSIGN_OR_RETURN(const bool is_in_time, IsInTime(span));
          if (is_in_time) return std::optional(span);
        }
        SLIP_ASSIGN_OR_RETURN(before, moments_.FindBeforeLife(topic_, *moment));
      }
      if (!before) break;
      SLIP_ASSIGN_OR_RETURN(moment, moments_.FindLastWith(topic_, *before + 1));
    }
    return std::nullopt;
  }

  // A range may begin in any moment. One without a beginning does so only if it ends before the last deleted records.
  FoundSpan SearchSameTopic(Span last_deletion) {
    for (const bool is_whole_life : {flags_.from_offset || !flags_.from_time.empty(), true}) {
      SLIP_ASSIGN_OR_RETURN(const Span span, ReachBack(last_deletion, is_whole_life));
      SLIP_ASSIGN_OR_RETURN(const bool is_in_time, IsInTime(span));
      if (is_in_time) return std::optional(span);
    }
    return std::nullopt;
  }

  // A wrong retention deletes in many steps, so the records begin where the log started before it was set.
  absl::StatusOr<Span> ReachBack(Span span, bool is_whole_life) {
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, moments_.At(topic_, span.since));
    const TopicSettings wrong = RetentionOf(then->described);
    TopicSettings present;
    for (const auto& [name, setting] : in_use_.settings) present[name] = setting.value.value_or("-1");
    if (is_whole_life) {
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
    return span;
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
    const auto found = earlier_.taken.find(partition);
    return LeaveOutRanges({LifeOf(then), range},
                          found == earlier_.taken.end() ? std::vector<RangeOfLife>() : found->second);
  }

  bool LacksSomeOf(const PartitionRanges& ranges, const TopicAtMoment& then) const {
    return std::ranges::any_of(
        ranges, [&](const auto& each) { return !LeaveOutTaken(then, each.first.partition, each.second).empty(); });
  }

  // Does not look at --from-time and --to-time.
  bool Lacks(const TopicAtMoment& since, const TopicAtMoment& then) const {
    return LacksSomeOf(RangesOf(since, then), then);
  }

  // Returns false if --from-time and --to-time choose none of the span's records that the target lacks.
  absl::StatusOr<bool> IsInTime(Span span) {
    if (flags_.from_time.empty() && flags_.to_time.empty()) return true;
    SLIP_ASSIGN_OR_RETURN(const PartitionRanges ranges, RangesInTime(span));
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, moments_.At(topic_, span.moment));
    return LacksSomeOf(ranges, *then);
  }

  // Leaves out the partitions for which an earlier run of this command has decided.
  absl::StatusOr<PartitionRanges> RangesInTime(Span span) {
    if (ranges_in_time_.contains(span)) return ranges_in_time_.at(span);
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const since, moments_.At(topic_, span.since));
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, moments_.At(topic_, span.moment));
    if (since == nullptr || then == nullptr) return absl::DataLossError("the catalog has lost a topic of a moment");
    PartitionRanges ranges = RangesOf(*since, *then);
    std::erase_if(ranges, [&](const auto& each) {
      return earlier_.own_notes.contains({in_use_.name, each.first.partition});
    });
    if (!ranges.empty()) {
      SLIP_ASSIGN_OR_RETURN(ranges,
                            LimitByTimeFlags(backup_, backup_.history.moments[span.moment], std::move(ranges), flags_));
    }
    ranges_in_time_[span] = ranges;
    return ranges;
  }

  absl::Status TakeSpan(Span span) {
    SLIP_ASSIGN_OR_RETURN(const PartitionRanges ranges, RangesInTime(span));
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, moments_.At(topic_, span.moment));
    const MomentSummary& moment = backup_.history.moments[span.moment];
    bool has_records = earlier_.noted != nullptr;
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
      if (later > 0 && earlier_.noted == nullptr && !flags_.to_offset && flags_.to_time.empty())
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
  const std::string words_;  // --at and the range
  EarlierWrites earlier_;
  std::map<Span, PartitionRanges> ranges_in_time_;  // finding a time downloads records
  AppendChoice choice_;
};

}  // namespace

absl::StatusOr<AppendChoice> ChooseAppend(const AppendSides& sides, const std::string& topic, const TopicInUse& in_use,
                                          const RestoreFlags& flags) {
  return WithBackupExitCode(AppendChooser(sides, topic, in_use, flags).Choose(), ExitCode::kCannotStart);
}

}  // namespace slipstream
