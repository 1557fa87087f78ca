#include "audit/judge.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "audit/deletion_rules.h"
#include "fetcher/reading/same_topic.h"
#include "log/base/wording.h"
#include "log/deletion_settings.h"

namespace slipstream {
namespace {

// A verdict, before the promise says whether it fails.
struct Judgement {
  Cause cause = Cause::kNotAsked;
  std::string detail{};
  int64_t offsets = 0;
  bool is_optional = false;          // a check that was refused, and that copying itself does not need
  int64_t after_end = 0;             // offsets that the source still has after the end of the copy
  bool only_warns = false;           // whatever the promise is
  bool exceeds_limit = false;        // it fails whatever the promise is
  bool is_source_unlimited = false;  // see AuditItem
};

// Returns the end of a detail. It keeps the user from deleting a source that has the only copy of records.
std::string DescribeAfterEnd(int64_t offsets) {
  if (offsets <= 0) return "";
  return absl::StrCat("; the source still has ", Counted(offsets, "offset", "offsets"), " after the copy's end");
}

Judgement Unanswered(Cause side, const absl::Status& why) { return {side, std::string(why.message())}; }

Judgement UnansweredOptional(Cause side, const absl::Status& why) {
  const bool is_refused =
      absl::IsPermissionDenied(why) || absl::IsUnimplemented(why) || absl::IsFailedPrecondition(why);
  return {side, std::string(why.message()), 0, is_refused};
}

bool Fails(const Judgement& judgement, Promise promise) {
  const Verdict verdict = VerdictOf(judgement.cause);
  if (verdict == Verdict::kProven || verdict == Verdict::kExcused) return false;
  if (promise == Promise::kComplete || judgement.exceeds_limit) return true;
  if (verdict == Verdict::kBehind) return !AllowsLag(promise);
  switch (judgement.cause) {
    case Cause::kMorePartitions: return promise == Promise::kRestore;
    case Cause::kNotAtSource:
    case Cause::kSettingIgnored:
    case Cause::kGroupAhead:
    case Cause::kGroupRuns:
    case Cause::kStartInDoubt: return false;
    default: return !judgement.is_optional;
  }
}

// The facts of one partition, if both sides have responded and it has a note.
struct PartitionToJudge {
  int32_t index;
  LogEnds source, copy;
  const ExpectedCopy& note;

  Offset first() const { return std::max(source.start, note.origin().source); }  // that the copy needs
  CopyBounds FirstPlace() const {
    return note.first_place ? CopyBounds{*note.first_place, *note.first_place} : note.PlaceOf(first());
  }
  bool MayStartLate() const { return first() < note.position().source && copy.start > FirstPlace().lowest; }
};

template <class Value>
absl::StatusOr<Value> FactOf(const std::map<int32_t, absl::StatusOr<Value>>& facts, int32_t partition) {
  const auto found = facts.find(partition);
  return found == facts.end() ? absl::UnknownError("not asked") : found->second;
}

// Returns nullopt if the retention that was asked for does not explain the copy's start.
std::optional<Judgement> JudgeByRetention(const TopicFacts& topic, const PartitionToJudge& partition) {
  if (!topic.asked.ok()) return UnansweredOptional(Cause::kSourceUnknown, topic.asked.status());
  const RetentionLimits limits = RetentionOf(*topic.asked);
  const int64_t lacking = std::max<int64_t>(0, partition.copy.start - partition.FirstPlace().highest);
  std::optional<Judgement> open;
  // Returns true if the copy lacks only records before this offset of the source.
  const auto lacks_only_before = [&](const std::map<int32_t, absl::StatusOr<Offset>>& offsets) {
    const absl::StatusOr<Offset> kept = FactOf(offsets, partition.index);
    if (!kept.ok()) open = UnansweredOptional(Cause::kSourceUnknown, kept.status());
    return kept.ok() && *kept > partition.first() &&
           (*kept >= partition.note.position().source || partition.copy.start <= partition.note.PlaceOf(*kept).highest);
  };
  // A broker deletes a segment only if the rest still has this size. Compaction may shrink the rest afterwards.
  const auto still_has = [&](int64_t limit) {
    const absl::StatusOr<int64_t> bytes = FactOf(topic.copy_bytes, partition.index);
    if (!bytes.ok()) open = UnansweredOptional(Cause::kCopyUnknown, bytes.status());
    return limits.compacts || (bytes.ok() && *bytes >= limit);
  };
  const FormerRetention& former = topic.former;
  if ((limits.ms || former.expired_before > 0) && lacks_only_before(topic.retained_from)) {
    std::string limit = limits.ms ? absl::StrCat("retention.ms=", *limits.ms) : "";
    if (former.expired_before > 0) absl::StrAppend(&limit, limits.ms ? ", or " : "", "an earlier retention.ms");
    return Judgement{Cause::kRetention, limit, lacking};
  }
  if (limits.bytes && still_has(*limits.bytes))
    return Judgement{Cause::kRetention, absl::StrCat("retention.bytes=", *limits.bytes), lacking};
  if (former.bytes_until > 0 && lacks_only_before(topic.raised_from) && still_has(former.bytes))
    return Judgement{Cause::kRetention, absl::StrCat("an earlier retention.bytes=", former.bytes), lacking};
  return open;
}

Judgement JudgeStart(const TopicFacts& topic, const PartitionToJudge& partition) {
  const ExpectedCopy& note = partition.note;
  const int64_t left_out = note.origin().source - partition.source.start;
  if (left_out > 0 && note.start_excuse.empty() && note.origin().copy == Offset{0})
    return {Cause::kStartLost, absl::StrCat("it begins with the source's offset ", note.origin().source.value),
            left_out};
  if (partition.MayStartLate()) {
    if (const std::optional<Judgement> by_retention = JudgeByRetention(topic, partition)) return *by_retention;
    const Offset needed = partition.FirstPlace().highest;
    const std::string starts = absl::StrCat("it starts at offset ", partition.copy.start.value);
    if (partition.copy.start <= needed) return {Cause::kStartInDoubt, starts};
    return {Cause::kStartLost, absl::StrCat(starts, " instead of ", needed.value), partition.copy.start - needed};
  }
  if (left_out > 0 && !note.start_excuse.empty()) return {Cause::kAcceptedStart, note.start_excuse, left_out};
  return {Cause::kAgrees};
}

Judgement JudgeEnd(const TopicFacts& topic, const PartitionToJudge& partition, Promise promise) {
  const auto& [index, source, copy, note] = partition;
  const CopyPair position = note.position();
  if (note.hole_end && copy.end < position.copy)
    return {Cause::kEndLost, absl::StrCat("no segment has offsets ", copy.end.value, " to ", note.hole_end->value - 1),
            *note.hole_end - copy.end};

  const auto ends = [](Offset at, Offset expected) {
    return absl::StrCat("it ends at offset ", at.value, " instead of ", expected.value);
  };
  if (copy.end < position.copy) return {Cause::kEndLost, ends(copy.end, position.copy), position.copy - copy.end};
  if (copy.end > note.sent_to && !topic.is_handed_over)
    return {Cause::kForeignRecords, ends(copy.end, note.sent_to), copy.end - note.sent_to};
  if (source.end < position.source)
    return {Cause::kSourceLost, absl::StrCat("the source ends at offset ", source.end.value),
            position.source - source.end};
  const Offset goal = promise == Promise::kComplete ? source.end : note.goal.value_or(source.end);
  if (position.source >= goal) return {note.hole_excuse.empty() ? Cause::kAgrees : Cause::kFlag, note.hole_excuse};
  // Records that were sent after the position may have filled the gap.
  const int64_t deleted = std::min(source.start, goal) - position.source;
  if (deleted > 0 && note.gap_excuse.empty() && note.sent_to == position.copy)
    return {Cause::kGap, absl::StrCat("from offset ", position.source.value, DescribeAfterEnd(goal - source.start)),
            goal - position.source};
  if (source.start >= goal && !note.gap_excuse.empty()) return {Cause::kAcceptedStart, note.gap_excuse, deleted};
  const int64_t lag = goal - position.source;
  return {Cause::kLag, Counted(lag, "offset", "offsets"), lag};
}

// Judges what equal offsets hide: a side has lost its newest records and got others, the copy was compacted,
// or deleted keys live on.
Judgement JudgeHistory(const TopicFacts& topic, const PartitionToJudge& partition) {
  const ExpectedCopy& note = partition.note;
  if (const auto found = topic.saved_from.find(partition.index); found != topic.saved_from.end())
    return {Cause::kSavedRecords, absl::StrCat("from offset ", found->second.value, " of the copy on")};
  if (const auto found = topic.expired.find(partition.index); found != topic.expired.end()) {
    const auto [from, to] = found->second;
    return {Cause::kExpiredUncopied, absl::StrCat("offsets ", from.value, " to ", to.value - 1, " of the copy"),
            to - from};
  }
  if (note.replaced > 0) return {Cause::kEndLost, "other producers have written at their offsets", note.replaced};
  if (const auto found = topic.epoch_ends.find(partition.index); found != topic.epoch_ends.end() && note.last_epoch) {
    const absl::StatusOr<EpochEndOffset>& now = found->second;
    if (!now.ok()) return UnansweredOptional(Cause::kSourceUnknown, now.status());
    if (HasLostRecords(*now, note.last_epoch->leader_epoch, note.last_epoch->end_offset))
      return {Cause::kSourceLost, absl::StrCat("its next leader epoch begins at offset ", now->end_offset.value),
              std::max<int64_t>(0, note.position().source - now->end_offset)};
  }
  if (const auto found = topic.compacted.find(partition.index); found != topic.compacted.end()) {
    if (!found->second.ok()) return UnansweredOptional(Cause::kSourceUnknown, found->second.status());
    return {Cause::kCompacted, absl::StrCat("such as the source's offset ", found->second->value)};
  }
  if (const auto found = topic.holes_unread.find(partition.index); found != topic.holes_unread.end())
    return UnansweredOptional(Cause::kCopyUnknown, found->second);
  return {note.has_keys_in_doubt ? Cause::kMissedTombstones : Cause::kAgrees};
}

// Returns the one that fails, else the one that says more.
Judgement Worse(const Judgement& one, const Judgement& other, Promise promise) {
  const auto weight = [promise](const Judgement& judgement) {
    const Verdict verdict = VerdictOf(judgement.cause);
    return std::tuple(Fails(judgement, promise), !judgement.is_optional && verdict >= Verdict::kBehind,
                      verdict == Verdict::kShort, verdict);
  };
  return weight(other) > weight(one) ? other : one;
}

// REQUIRES: both sides have the topic.
std::optional<PartitionToJudge> FindPartitionToJudge(const TopicFacts& topic, int32_t index) {
  const absl::StatusOr<LogEnds> source = FactOf(topic.source->partitions, index);
  const absl::StatusOr<LogEnds> copy = FactOf(topic.copy->partitions, index);
  const auto note = topic.notes.find(index);
  if (!source.ok() || !copy.ok() || note == topic.notes.end() || note->second.pairs.empty()) return std::nullopt;
  return PartitionToJudge{index, *source, *copy, note->second};
}

// REQUIRES: both sides have the topic.
Judgement JudgePartition(const TopicFacts& topic, int32_t index, Promise promise) {
  if (const std::optional<PartitionToJudge> noted = FindPartitionToJudge(topic, index)) {
    const Judgement by_offsets = Worse(JudgeEnd(topic, *noted, promise), JudgeStart(topic, *noted), promise);
    Judgement worst = Worse(by_offsets, JudgeHistory(topic, *noted), promise);
    const CopyPair position = noted->note.position();
    const int64_t lost = std::max<int64_t>(0, position.copy - noted->copy.end);  // the source may still have these too
    worst.after_end = noted->source.end - std::max(noted->source.start, Offset{position.source.value - lost});
    return worst;
  }
  const absl::StatusOr<LogEnds> source = FactOf(topic.source->partitions, index);
  const absl::StatusOr<LogEnds> copy = FactOf(topic.copy->partitions, index);
  if (!topic.copy->partitions.contains(index)) return {Cause::kPartitionMissing};
  if (!source.ok()) return Unanswered(Cause::kSourceUnknown, source.status());
  if (!copy.ok()) return Unanswered(Cause::kCopyUnknown, copy.status());
  const int64_t records = source->end - source->start;
  if (records == 0 && (copy->start == copy->end || topic.is_handed_over)) return {Cause::kAgrees};
  if (copy->end == Offset{0}) return {Cause::kLag, "nothing is copied yet", records};
  return {Cause::kNoNote};
}

// Adds what the job says about a missing topic, partition or note.
Judgement ExplainUncopied(Judgement judgement, const TopicFacts& topic, int32_t index) {
  const bool is_missing = judgement.cause == Cause::kTopicMissing || judgement.cause == Cause::kPartitionMissing;
  const bool lacks_note = judgement.cause == Cause::kNoNote;
  const auto found = topic.uncopied.find(index);
  if (found == topic.uncopied.end() || !(is_missing || lacks_note)) return judgement;

  const UncopiedPartition& job = found->second;
  if (is_missing && job.is_being_created) return {Cause::kLag, "the target is still creating it"};
  if (lacks_note && job.is_beginning) judgement = {Cause::kLag, "copying is just starting"};
  if (!job.reason.empty()) judgement.detail = job.reason;
  return judgement;
}

// Returns how many offsets the source still has after the end of a copy that has its offsets; 0 if that is unknown.
// REQUIRES: both sides have the topic.
int64_t CountAfterEnd(const TopicFacts& topic, int32_t index) {
  const absl::StatusOr<LogEnds> source = FactOf(topic.source->partitions, index);
  if (!source.ok()) return 0;
  if (!topic.copy->partitions.contains(index)) return source->end - source->start;

  const absl::StatusOr<LogEnds> copy = FactOf(topic.copy->partitions, index);
  return copy.ok() ? std::max<int64_t>(0, source->end - std::max(source->start, copy->end)) : 0;
}

// Returns true if a comparison of records has shown what the offsets leave open.
bool IsSettledByRecords(Cause cause, const TopicFacts& topic, int32_t index) {
  if (cause == Cause::kMissedTombstones) return topic.same_keys.contains(index);
  return (cause == Cause::kNoNote || cause == Cause::kStartInDoubt) && topic.same_records.contains(index);
}

Judgement JudgeSettings(const TopicFacts& topic) {
  if (!topic.copy_settings.ok()) return UnansweredOptional(Cause::kCopyUnknown, topic.copy_settings.status());
  const TopicSettings& has = *topic.copy_settings;
  const auto differs = [](const std::string& name, const std::string& value, const std::string& wanted) {
    return absl::StrCat(name, "=", value, " instead of ", wanted);
  };
  for (const auto& [name, wanted] : topic.protecting)
    if (const auto found = has.find(name); found != has.end() && found->second != wanted)
      return {Cause::kUnprotected, differs(name, found->second, wanted)};
  if (const auto found = has.find("min.insync.replicas"); found != has.end())
    if (int64_t min_isr = 0; absl::SimpleAtoi(found->second, &min_isr) && min_isr < topic.min_isr)
      return {Cause::kFewerReplicas, differs(found->first, found->second, absl::StrCat(topic.min_isr))};
  if (!topic.asked.ok()) return UnansweredOptional(Cause::kSourceUnknown, topic.asked.status());
  if (!topic.source_settings_read.ok()) return UnansweredOptional(Cause::kSourceUnknown, topic.source_settings_read);
  const auto policy = has.find(std::string(kCleanupPolicy));
  const std::set<std::string> policies = PoliciesOf(policy == has.end() ? "" : policy->second);
  for (const auto& [name, wanted] : *topic.asked)
    if (const auto found = has.find(name);
        found != has.end() && AppliesToPolicies(name, policies) && DeletesMore(name, found->second, wanted))
      return {.cause = Cause::kKeepsLess,
              .detail = differs(name, found->second, wanted),
              .is_source_unlimited = wanted == "-1"};
  if (policy == has.end()) return {Cause::kCopyUnknown, "it does not describe cleanup.policy", 0, true};
  for (const auto& [name, wanted] : *topic.asked)
    if (!has.contains(name) && AppliesToPolicies(name, policies) && KeepsLongerThanDefault(name, wanted))
      return {Cause::kSettingIgnored, absl::StrCat(name, "=", wanted)};
  return topic.settings_excuse.empty() ? Judgement{Cause::kAgrees} : Judgement{Cause::kFlag, topic.settings_excuse};
}

// Returns nullopt if both sides have the topic that the notes are about.
std::optional<Judgement> JudgeIdentity(const TopicFacts& topic) {
  if (!topic.excuse.empty()) return Judgement{Cause::kFlag, topic.excuse};
  if (topic.lost_by_deletion > 0)
    return Judgement{Cause::kDeletedUncopied, absl::StrCat("at least ", topic.lost_by_deletion, " offsets are missing"),
                     topic.lost_by_deletion};
  if (absl::IsNotFound(topic.source.status()))
    return Judgement{topic.was_copied ? Cause::kDeletedAtSource : Cause::kNotAtSource};
  if (!topic.source.ok()) return Unanswered(Cause::kSourceUnknown, topic.source.status());
  if (absl::IsNotFound(topic.copy.status()))
    return Judgement{Cause::kTopicMissing, topic.copy_name == topic.name ? "" : absl::StrCat("as ", topic.copy_name)};
  if (!topic.copy.ok()) return Unanswered(Cause::kCopyUnknown, topic.copy.status());
  const auto differ = [](const Uuid& noted, const Uuid& now) {
    return noted != Uuid() && now != Uuid() && noted != now;
  };
  if (differ(topic.source_id, topic.source->id)) return Judgement{Cause::kTopicReplaced, "at the source"};
  if (differ(topic.copy_id, topic.copy->id)) return Judgement{Cause::kTopicReplaced, "at the target"};
  if (topic.source->partitions.empty()) return Judgement{Cause::kSourceUnknown, "it lists no partitions"};
  return std::nullopt;
}

// REQUIRES: both sides have the topic.
Judgement JudgeShape(const TopicFacts& topic) {
  const size_t wanted = topic.source->partitions.size(), has = topic.copy->partitions.size();
  if (topic.copy->replicas.value_or(topic.replicas) < topic.replicas)
    return {Cause::kFewerReplicas, absl::StrCat(*topic.copy->replicas, " instead of ", topic.replicas)};
  if (has > wanted && !topic.is_handed_over) return {Cause::kMorePartitions, absl::StrCat(has, " instead of ", wanted)};
  return {Cause::kAgrees};
}

Judgement JudgeOffset(const GroupFacts& group, const AuditedOffset& offset) {
  const std::string at = offset.partition.ToString();
  if (offset.copy && *offset.copy > offset.place.highest) {
    if (group.is_handed_over) return {Cause::kAgrees};
    const std::string expected =
        offset.is_leftover ? ", and the source has none" : absl::StrCat(" instead of ", offset.place.highest.value);
    return {Cause::kGroupAhead, absl::StrCat(at, " at offset ", offset.copy->value, expected),
            *offset.copy - offset.place.highest};
  }
  if (!offset.copy || *offset.copy < offset.place.lowest || !offset.is_copied) {
    if (*group.runs_at_copy) return {Cause::kGroupRuns};
    if (!group.refusal.ok()) return Unanswered(Cause::kGroupRefused, group.refusal);
    if (!offset.copy) return {Cause::kGroupLag, absl::StrCat("it has no offset of ", at)};
    return {Cause::kGroupLag, absl::StrCat(at, " at offset ", offset.copy->value), offset.place.lowest - *offset.copy};
  }
  if (offset.lacking > 0) return {Cause::kAcceptedStart, "they are before the first copied offset", offset.lacking};
  return {Cause::kAgrees, "", offset.place.highest - *offset.copy};
}

Judgement JudgeGroup(GroupFacts group, Promise promise) {
  if (!group.excuse.empty()) return {Cause::kFlag, group.excuse};
  if (absl::IsNotFound(group.offsets.status()))
    return {Cause::kNotAtSource, std::string(group.offsets.status().message())};
  if (!group.offsets.ok()) return Unanswered(Cause::kSourceUnknown, group.offsets.status());
  if (!group.copy_read.ok())
    return group.refusal.ok() ? Unanswered(Cause::kCopyUnknown, group.copy_read)
                              : Unanswered(Cause::kGroupRefused, group.refusal);
  Judgement worst{Cause::kAgrees};
  if (!group.runs_at_copy.ok()) {
    worst = UnansweredOptional(Cause::kCopyUnknown, group.runs_at_copy.status());
    group.runs_at_copy = false;
  }
  if (*group.runs_at_copy && !group.is_handed_over) worst = {Cause::kGroupRuns};
  std::map<Cause, int64_t> offsets;
  for (const AuditedOffset& offset : *group.offsets) {
    const Judgement one = JudgeOffset(group, offset);
    offsets[one.cause] += one.offsets;
    worst = Worse(worst, one, promise);
  }
  worst.offsets = offsets[worst.cause];
  return worst;
}

Judgement JudgeShareGroup(const ShareGroupFacts& group) {
  if (!group.starts.ok()) return UnansweredOptional(Cause::kSourceUnknown, group.starts.status());
  if (!group.copy_read.ok()) return UnansweredOptional(Cause::kCopyUnknown, group.copy_read);

  Judgement judgement{Cause::kAgrees};
  for (const AuditedOffset& start : *group.starts) {
    if (start.copy && *start.copy <= start.place.lowest) continue;
    judgement.cause = Cause::kShareBacklog;
    judgement.detail = absl::StrCat(start.partition.ToString(), " from offset ", start.place.lowest.value);
    judgement.offsets += start.lacking;
  }
  return judgement;
}

// A source without an authorizer has none.
bool HasNoAclsToCompare(const AclFacts& acls) {
  return acls.wanted.ok() && acls.wanted->empty() && acls.present.ok() && acls.revoked.empty();
}

Judgement JudgeAcls(const AclFacts& acls) {
  if (!acls.wanted.ok()) return UnansweredOptional(Cause::kSourceUnknown, acls.wanted.status());
  if (!acls.present.ok()) return UnansweredOptional(Cause::kCopyUnknown, acls.present.status());
  for (const std::string& acl : *acls.wanted)
    if (!acls.present->contains(acl)) return {Cause::kAclsMissing, absl::StrCat("such as ", acl)};
  if (!acls.revoked.empty()) return {Cause::kAclsRevoked, absl::StrCat("such as ", *acls.revoked.begin())};
  return {Cause::kAgrees};
}

Cause CauseOfSubject(SubjectState state) {
  switch (state) {
    case SubjectState::kAgrees: return Cause::kAgrees;
    case SubjectState::kBehind: return Cause::kSchemaLag;
    case SubjectState::kUnknown: return Cause::kRegistryUnknown;
    case SubjectState::kOtherLevel: return Cause::kSchemaLevel;
    case SubjectState::kHidden: return Cause::kSchemaHidden;
    case SubjectState::kRefused: return Cause::kSchemaRefused;
    case SubjectState::kDiffers: return Cause::kSchemaDiffers;
    case SubjectState::kMoved: return Cause::kSchemaMoved;
  }
  return Cause::kNotAsked;
}

template <class Predicate>
std::vector<LateStart> FindStarts(const TopicFacts& topic, const Predicate& is_wanted) {
  std::vector<LateStart> starts;
  if (JudgeIdentity(topic)) return starts;
  for (const auto& [index, note] : topic.notes)
    if (const std::optional<PartitionToJudge> noted = FindPartitionToJudge(topic, index); noted && is_wanted(*noted))
      starts.push_back({index, noted->first()});
  return starts;
}

// Returns true if a topic with this verdict shows that something is selected.
bool CountsAsSelected(Cause cause, Promise promise) {
  // A job has nothing left to do for a deleted topic, but applications cannot move on that alone.
  if (cause == Cause::kDeletedAtSource) return promise != Promise::kComplete;
  return cause != Cause::kFlag && cause != Cause::kNotAtSource;
}

const char* DescribeNoTopics(NoTopicsExcuse excuse) {
  if (excuse == NoTopicsExcuse::kNotBegun) return "copying has not started for any topic yet";
  if (excuse == NoTopicsExcuse::kOtherFlows) return "only other flows have topics to copy";
  return excuse == NoTopicsExcuse::kNothingLeft ? "no topic is left" : "other processes copy all partitions";
}

}  // namespace

// One call of Judge.
class AuditJudge {
 public:
  AuditJudge(const AuditFacts& facts, RefusedChecks refused) : facts_(facts), refused_(refused) {}

  AuditReport Run() && {
    AddUnopened(Cause::kSourceUnknown, facts_.source_opened);
    AddUnopened(IsLossOfCopy(facts_.copy_opened) ? Cause::kEndLost : Cause::kCopyUnknown, facts_.copy_opened);
    if (items_.empty()) AddAll();
    return AuditReport(std::move(items_), facts_.steps);
  }

 private:
  void AddAll() {
    if (!facts_.topics_listed.ok()) Add(ItemKind::kTopic, "", Unanswered(Cause::kSourceUnknown, facts_.topics_listed));
    if (!facts_.groups_listed.ok()) Add(ItemKind::kGroup, "", Unanswered(Cause::kSourceUnknown, facts_.groups_listed));

    bool has_topics = facts_.no_topics_excuse != NoTopicsExcuse::kNone || !facts_.topics_listed.ok();
    for (const TopicFacts& topic : facts_.topics) has_topics |= AddTopic(topic);

    if (!has_topics) Add(ItemKind::kTopic, "", {Cause::kNothingSelected});
    for (const GroupFacts& group : facts_.groups) AddGroup(group);
    for (const ShareGroupFacts& group : facts_.share_groups) Add(ItemKind::kGroup, group.name, JudgeShareGroup(group));
    if (facts_.acls && !HasNoAclsToCompare(*facts_.acls)) Add(ItemKind::kAcls, "", JudgeAcls(*facts_.acls));
    if (items_.empty()) Add(ItemKind::kTopic, "", {Cause::kFlag, DescribeNoTopics(facts_.no_topics_excuse)});
    for (const SubjectFacts& subject : facts_.subjects)
      Add(ItemKind::kSchemas, subject.name, {CauseOfSubject(subject.state), subject.detail});

    if (facts_.promise == Promise::kGroups && facts_.topics_listed.ok())
      std::erase_if(items_, [](const AuditItem& item) { return item.kind != ItemKind::kGroup; });
  }

  // Returns true if it counts as selected.
  bool AddTopic(const TopicFacts& topic) {
    if (const std::optional<Judgement> identity = JudgeIdentity(topic)) {
      Add(ItemKind::kTopic, topic.name, ExplainUncopied(*identity, topic, 0));
      if (identity->cause == Cause::kTopicReplaced) replaced_.insert(topic.copy_name);
      return CountsAsSelected(identity->cause, facts_.promise);
    }

    Add(ItemKind::kTopic, topic.name, JudgeShape(topic));
    if (topic.judges_settings) Add(ItemKind::kSettings, topic.name, JudgeSettings(topic));
    for (const auto& [index, ends] : topic.source->partitions)
      if (!topic.share || topic.share->contains(index)) AddPartition(topic, index);
    return true;
  }

  void AddPartition(const TopicFacts& topic, int32_t index) {
    Judgement judgement = ExplainUncopied(JudgePartition(topic, index, facts_.promise), topic, index);
    if (judgement.cause == Cause::kCopyUnknown && IsLossOfCopy(FactOf(topic.copy->partitions, index).status()))
      judgement.cause = Cause::kEndLost;
    judgement.only_warns = judgement.cause == Cause::kLag && topic.beyond_goal.contains(index);
    if (judgement.cause == Cause::kSourceLost || judgement.cause == Cause::kForeignRecords)
      diverged_.insert({topic.copy_name, index});
    const bool counts_without_note = topic.has_source_offsets && !topic.notes.contains(index);
    if (counts_without_note) judgement.after_end = CountAfterEnd(topic, index);

    AuditItem item = Decide(ItemKind::kPartition, topic.name, judgement, index);
    if (counts_without_note && item.cause == Cause::kFlag) item.offsets = item.after_end;

    // An excuse also accepts the partition for its groups. Equal records do not: they translate no offset.
    if (item.cause == Cause::kNoNote) unnoted_.insert({topic.copy_name, index});
    if (IsSettledByRecords(item.cause, topic, index)) item = Decide(item.kind, topic.name, {Cause::kAgrees}, index);
    items_.push_back(std::move(item));
  }

  // REQUIRES: all topics are added.
  void AddGroup(const GroupFacts& group) {
    const Judgement by_notes = JudgeByNotes(group);
    const auto is_open = [&](const AuditedOffset& offset) { return !CanJudge(group, offset); };
    if (!group.excuse.empty() || !group.offsets.ok() || std::ranges::none_of(*group.offsets, is_open))
      return Add(ItemKind::kGroup, group.name, by_notes);

    // The copy may have the only true offsets. The topic's own item fails the promise.
    const std::string at = std::ranges::find_if(*group.offsets, is_open)->partition.ToString();
    const Judgement open{.cause = Cause::kNoNote,
                         .detail = absl::StrCat("its offset in ", at, " cannot be judged while the two sides differ"),
                         .only_warns = !Fails(by_notes, facts_.promise)};
    GroupFacts rest = group;
    std::erase_if(*rest.offsets, is_open);

    // A finding about other partitions must not lead to a deletion of all the group's offsets.
    const Judgement of_rest = JudgeByNotes(rest);
    const bool says_more = of_rest.cause != Cause::kGroupAhead && Fails(of_rest, facts_.promise);
    Add(ItemKind::kGroup, group.name, says_more ? of_rest : open);
  }

  // The notes are not about a replaced topic. Of a diverged partition they describe only the records that both have.
  bool CanJudge(const GroupFacts& group, const AuditedOffset& offset) const {
    if (replaced_.contains(offset.partition.topic)) return false;
    return group.is_handed_over || !diverged_.contains(offset.partition) || offset.copy <= offset.place.highest;
  }

  Judgement JudgeByNotes(const GroupFacts& group) const {
    Judgement judgement = JudgeGroup(group, facts_.promise);
    if (judgement.cause == Cause::kGroupLag) judgement = JudgeGroupLag(std::move(judgement), *group.offsets);
    if (group.skipped_elsewhere)
      judgement = Worse({Cause::kGroupLag, *group.skipped_elsewhere}, judgement, facts_.promise);
    return judgement;
  }

  Judgement JudgeGroupLag(Judgement lag, const std::vector<AuditedOffset>& offsets) const {
    // No checkpoint says where the group belongs in such a partition, so waiting for its commits would not help.
    const auto is_unnoted = [this](const AuditedOffset& offset) { return unnoted_.contains(offset.partition); };
    if (std::ranges::any_of(offsets, is_unnoted))
      return {.cause = Cause::kNoNote,
              .detail = "its offsets cannot be translated",
              .only_warns = AllowsLag(facts_.promise)};

    const auto is_lacking = [](const AuditedOffset& offset) { return !offset.copy; };
    if (facts_.may_omit_groups && std::ranges::all_of(offsets, is_lacking)) return {Cause::kGroupMissing};

    const bool lacks_offset = std::ranges::any_of(offsets, is_lacking);
    lag.exceeds_limit = facts_.group_lag_max && (lacks_offset || lag.offsets > *facts_.group_lag_max);
    return lag;
  }

  bool IsLossOfCopy(const absl::Status& error) const { return facts_.is_copy_stored && absl::IsDataLoss(error); }

  void AddUnopened(Cause cause, const absl::Status& opened) {
    if (!opened.ok())
      items_.push_back({ItemKind::kTopic, "", -1, cause, /*fails=*/true, std::string(opened.message())});
  }

  void Add(ItemKind kind, const std::string& name, const Judgement& judgement) {
    items_.push_back(Decide(kind, name, judgement));
  }

  // Applies the promise and --excuse.
  AuditItem Decide(ItemKind kind, const std::string& name, const Judgement& judgement, int32_t partition = -1) const {
    AuditItem item{kind, name, partition, judgement.cause, /*fails=*/false, judgement.detail, judgement.offsets};
    item.is_source_unlimited = judgement.is_source_unlimited;
    if (item.cause == Cause::kFlag || item.cause == Cause::kAcceptedStart) item.excuse = item.detail;
    const bool is_skipped = judgement.is_optional && refused_ == RefusedChecks::kSkip;
    if (is_skipped || !Fails(judgement, facts_.promise)) return item;

    const auto names_item = [&item](const std::string& excuse) { return IsExcused(item, excuse); };
    const auto excuse = std::ranges::find_if(facts_.excused, names_item);
    if (excuse == facts_.excused.end()) {
      item.fails = !judgement.only_warns;
      return item;
    }

    item.cause = Cause::kFlag;
    item.excuse = absl::StrCat("--excuse ", *excuse);
    item.after_end = std::max<int64_t>(0, judgement.after_end);
    item.detail = item.excuse + DescribeAfterEnd(item.after_end);
    return item;
  }

  const AuditFacts& facts_;
  const RefusedChecks refused_;
  std::vector<AuditItem> items_;
  // By the copy's names.
  std::set<TopicPartition> unnoted_, diverged_;
  std::set<std::string> replaced_;
};

AuditReport Judge(const AuditFacts& facts, RefusedChecks refused) { return AuditJudge(facts, refused).Run(); }

std::vector<LateStart> FindLateStarts(const TopicFacts& topic) {
  return FindStarts(topic, [](const PartitionToJudge& partition) { return partition.MayStartLate(); });
}

std::vector<LateStart> FindStartsInDoubt(const TopicFacts& topic) {
  return FindStarts(topic, [&](const PartitionToJudge& partition) {
    return JudgeStart(topic, partition).cause == Cause::kStartInDoubt;
  });
}

bool IsExcused(const AuditItem& item, const std::string& excuse) {
  const bool is_of_topic = item.kind == ItemKind::kSettings || item.kind == ItemKind::kPartition;
  return excuse == item.Label() || excuse == absl::StrCat(NameOf(item.kind), ":*") ||
         (is_of_topic && (excuse == absl::StrCat("topic:", item.name) || excuse == "topic:*"));
}

absl::Status CheckExcuse(absl::string_view text) {
  for (const absl::string_view kind : {"topic:", "settings:", "partition:", "group:", "schemas:"})
    if (absl::StartsWith(text, kind) && text.size() > kind.size()) return absl::OkStatus();
  if (text == "acls") return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "'", text,
      "' names no item; use topic:NAME, settings:TOPIC, partition:TOPIC-NUMBER, group:NAME, schemas:SUBJECT or acls"));
}

}  // namespace slipstream
