// The part of Mirror that looks for the positions of partitions, many at once, and begins to copy there.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "mirror/mirror.h"
#include "mirror/position/noted_position.h"
#include "mirror/position/open_question.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kReadNotesAgain{10};          // while they cannot be read
constexpr std::chrono::milliseconds kNoteCountedAfter{300};  // so that one request covers many partitions

CopyEvidence EvidenceIn(const MirrorPosition& position) {
  // Records that have expired were somebody's: only a partition that was never written to is new.
  if (position.is_empty) return position.target_end > Offset{0} ? CopyEvidence::kUnclear : CopyEvidence::kEmpty;
  switch (position.question) {
    case OpenQuestion::kNone: return position.has_gap ? CopyEvidence::kUnclear : CopyEvidence::kCopy;
    case OpenQuestion::kSourceLostRecords:
    case OpenQuestion::kTargetLacksRecords: return CopyEvidence::kCopy;
    case OpenQuestion::kAhead:  // the clusters may be swapped
    case OpenQuestion::kNoPlace:
    case OpenQuestion::kNewTopic:
    case OpenQuestion::kOthersWrote: return CopyEvidence::kForeign;
  }
  return CopyEvidence::kUnclear;
}

}  // namespace

void Mirror::LookForPosition(MirroredPartition& partition, absl::Status why) {
  Detach(partition);
  if (const std::optional<Uuid> there = TopicIdAtTarget(partition); partition.target_topic_id != there) {
    partition.target_topic_id = there;
    partition.evidence = CopyEvidence::kUnknown;
  }
  if (partition.is_to_pause) return partition.BecomePaused();  // Resume looks for it
  partition.BecomeFindingPosition(std::move(why));
  ++partition.searches;
  searches_.Add(partition);
}

asio::awaitable<void> Mirror::FindPositions() {
  while (!stopping_) {
    if (searches_.has_failed()) {
      co_await searches_.PauseAfterFailure();
    } else if (!searches_.waiting().empty()) {
      if (!notes_are_read_ && std::chrono::steady_clock::now() >= read_notes_at_) co_await ReadNotes();
      if (stopping_ || searches_.has_failed()) continue;
      tasks_.Spawn(UseNotes(TakeSearches()));
    } else if (const std::optional<PositionSearch> search = searches_.TakeUnanswered()) {
      tasks_.Spawn(FindPosition(*search));
    } else {
      co_await searches_.WaitForNews();
    }
  }
}

std::vector<PositionSearch> Mirror::TakeSearches() {
  std::vector<PositionSearch> searches;
  for (MirroredPartition* const partition : searches_.TakeWaiting()) {
    const bool is_only_looked_at = std::exchange(partition->is_to_look_at, false) && !partition->is_copied_here();
    if (!is_only_looked_at && (partition->state() != MirrorState::kFindingPosition || StopCircle(*partition))) continue;
    if (const PositionNote* const note = positions_.Find(partition->target); note != nullptr && !partition->note) {
      partition->note = *note;
      partition->noted_to = note->next.source;
    }
    if (partition->note && partition->target_topic_id &&
        AreDifferentTopics(partition->note->target_topic_id, *partition->target_topic_id)) {
      partition->deleted_copy_of = partition->note->producer.producer_id;
      partition->note = std::nullopt;
    }
    if (partition->note && AreDifferentTopics(partition->note->source_topic_id, partition->source_topic_id))
      partition->question = OpenQuestion::kNewTopic;
    ++partition->running_searches;
    searches.push_back({partition, partition->searches});
  }
  return searches;
}

asio::awaitable<void> Mirror::ReadNotes() {
  const absl::Status read = co_await positions_.Read();
  if (stopping_) co_return;
  ReportNotes(read.ok());
  notes_are_read_ = read.ok();
  if (!read.ok())
    read_notes_at_ =
        std::chrono::steady_clock::now() + (HasToDoWithoutNotes() ? kReadNotesAgain : std::chrono::seconds(0));
  is_first_start_ = is_first_start_ && positions_.is_known_to_be_empty();
  for (MirroredPartition* const partition : searches_.waiting())
    if (!read.ok() && partition->state() == MirrorState::kFindingPosition) partition->BecomeFindingPosition(read);
  if (!read.ok() && !HasToDoWithoutNotes()) searches_.NoteFailure();
}

// Most partitions need no more than this: two requests to each leader, and no record.
asio::awaitable<void> Mirror::UseNotes(std::vector<PositionSearch> searches) {
  std::vector<TopicPartition> here, there;
  for (const PositionSearch& search : searches) {
    here.push_back(search.partition->source);
    there.push_back(search.partition->target);
  }
  PartitionReader::Offsets target_ends;
  const auto ask_target = [&]() -> asio::awaitable<void> {
    target_ends = co_await target_partitions_.ReplicatedEndsOf(std::move(there));
  };
  TaskGroup target(io_);  // while the source is asked
  target.Spawn(ask_target());
  const PartitionReader::Offsets source_starts = co_await source_partitions_.StartsOf(here);
  const PartitionReader::Offsets source_ends = co_await source_partitions_.EndsOf(std::move(here));
  co_await target.WaitForAll();
  std::vector<PositionSearch> unanswered;
  for (const PositionSearch& search : searches) {
    MirroredPartition& partition = *search.partition;
    const absl::StatusOr<Offset>& start = source_starts.at(partition.source);
    const absl::StatusOr<Offset>& end = source_ends.at(partition.source);
    const absl::StatusOr<Offset>& target_end = target_ends.at(partition.target);
    std::optional<MirrorPosition> position;
    if (start.ok() && end.ok() && target_end.ok() && partition.question == OpenQuestion::kNone) {
      if (partition.note)
        position = PositionFromEnds(*partition.note, {*start, *end, *target_end});
      else if (*target_end == Offset{0} && StartOfNewCopy(partition) == nullptr && !CannotTellWhereToBegin(partition))
        position = {.source_next = *start, .last_epoch = {}, .target_end = {0}, .producer = {}, .is_empty = true};
    }
    if (position)
      OnPosition(search, *position);
    else
      unanswered.push_back(search);
  }
  searches_.OnNotesUsed(unanswered);
  UsePositions();
}

asio::awaitable<void> Mirror::FindPosition(PositionSearch search) {
  absl::StatusOr<MirrorPosition> position = co_await LookUpPosition(search);
  searches_.OnLookedUp();
  OnPosition(search, std::move(position));
  UsePositions();
}

// Assigns the readers once for all partitions that were found, and lets PrepareTopics look at them.
void Mirror::UsePositions() {
  if (!searches_.all_have_ended()) return;
  WantRefresh();
  if (!stopping_) UseLeaders();
}

void Mirror::OnPosition(const PositionSearch& search, absl::StatusOr<MirrorPosition> position) {
  MirroredPartition& partition = *search.partition;
  --partition.running_searches;
  const bool is_newest = search.is_newest();
  if (is_newest && position.ok())
    partition.evidence = EvidenceIn(*position);
  else if (is_newest && !MayPass(position.status()))
    partition.evidence = CopyEvidence::kUnclear;
  const bool waits = !may_write_.contains(partition.target.topic);
  if (waits && partition.evidence == CopyEvidence::kCopy) WantRefresh();  // for PrepareTopics
  // Stopped in the meantime, or another search has begun since.
  if (stopping_ || partition.state() != MirrorState::kFindingPosition || !is_newest) return;
  if (!position.ok() && MayPass(position.status())) {
    searches_.NoteFailure();
    LookForPosition(partition, position.status());
    return WantRefresh();  // there may be a new leader
  }
  searches_.NoteSuccess();
  if (!position.ok()) return StopPartition(partition, MirrorState::kFailed, position.status());
  partition.question = OpenQuestion::kNone;
  if (position->question != OpenQuestion::kNone) {
    std::string why = DescribeQuestion(*position, partition.source, partition.target, target_.metadata());
    if (opposite_positions_.is_refused())
      why +=
          "; if this is the way back after a failover, first allow the mirror's user to DESCRIBE groups that begin "
          "with slipstream-mirror- in the source, and start again";
    return StopPartition(partition, MirrorState::kDiverged, absl::FailedPreconditionError(why));
  }
  if (position->has_gap && !PassGap(partition, *position)) return;
  ReportDoubles(partition, *position);
  partition.deleted_copy_of = -1;
  partition.found = *std::move(position);
  if (!waits) Begin(partition);
}

void Mirror::Begin(MirroredPartition& partition) {
  std::optional<MirrorPosition> position = std::exchange(partition.found, std::nullopt);
  if (position->is_jump) partition.in_doubt.clear();  // the place does not tell which of them arrived
  partition.SettleDoubts(position->source_next);
  const OffsetPair next{position->source_next, position->target_end};
  // The same place gets the same note again. The first one may still arrive, and must not undo a later epoch.
  const bool was_unstored = std::exchange(partition.has_unstored_note, false);
  const bool notes_again = was_unstored && partition.note && partition.note->next == next &&
                           partition.note->producer.producer_id == position->producer.producer_id &&
                           partition.note->producer.producer_epoch == position->producer.producer_epoch;
  position->is_jump = std::exchange(partition.must_jump, false) || position->is_jump || (was_unstored && !notes_again);
  partition.fetch_offset = partition.copied_to = next.source;
  partition.last_epoch = partition.copied_epoch = position->last_epoch;
  partition.target_end = next.target;
  partition.offsets.Begin(next.source, next.target);
  partition.has_jumped = position->is_jump || (notes_again && partition.has_jumped);
  const bool is_new = position->producer.producer_id < 0;
  const ProducerStamp producer =
      is_new || position->is_jump ? ProducerForJump(position->producer, new_producer_) : position->producer;
  if (producer.producer_id == new_producer_.producer_id) partition.new_producer_id = producer.producer_id;
  if (!partition.note)
    partition.note = PositionNote{.next = next, .last_epoch = position->last_epoch, .producer = producer, .older = {}};
  else if (is_new || position->is_jump)
    partition.note->Jump(next, position->last_epoch, producer, position->breaks_pairs);
  else
    partition.note->Advance(next, position->last_epoch);
  partition.note->source_topic_id = partition.source_topic_id;
  partition.note->target_topic_id = partition.target_topic_id.value_or(Uuid{});
  const bool waits = is_new || position->is_jump || notes_again;
  if (waits) partition.awaits_note = note_wanted_ = true;
  // Stores a counted position soon, before the source deletes the records that are needed to count again.
  if (!waits && next.source != partition.noted_to)
    note_all_at_ = std::min(note_all_at_, std::chrono::steady_clock::now() + kNoteCountedAfter);
  note_pause_.Interrupt();
  if (!waits) StartSending(partition);
}

void Mirror::StartSending(MirroredPartition& partition) {
  partition.awaits_note = false;
  if (is_ending_copies_) return;
  if (membership_ && !membership_->is_heard()) {  // another one may have the partition now
    searches_.NoteFailure();
    return LookForPosition(partition, absl::UnavailableError("the group's coordinator does not respond"));
  }
  partition.sender = &sender_.Add(partition.target, partition.note->producer, &partition);
  partition.BecomeRunning();
}

void Mirror::ReportDoubles(const MirroredPartition& partition, const MirrorPosition& position) {
  if (position.doubled <= 0 && !position.may_double) return;
  const std::string name = partition.source.ToString();
  notice_({.kind = NoticeKind::kPartition,
           .severity = NoticeSeverity::kWarning,
           .text = position.doubled > 0
                       ? absl::StrCat(name, ": the target has ", position.doubled,
                                      " records twice, because it did not recognise them when they came again")
                       : absl::StrCat(name, ": records may be copied again from offset ", position.source_next.value,
                                      " on, because the source has deleted some since the mirror noted its position"),
           .partitions = {partition.source}});
}

bool Mirror::PassGap(MirroredPartition& partition, const MirrorPosition& position) {
  const int64_t last = position.source_next.value - 1;
  const std::string lost = position.gap_start.value >= 0
                               ? absl::StrCat("the source deleted offsets ", position.gap_start.value, " to ", last,
                                              " before they were copied")
                               : absl::StrCat("the source deleted everything below offset ", position.source_next.value,
                                              ", perhaps before all of it was copied");
  if (config_.gap_policy == MirrorGapPolicy::kStop) {
    StopPartition(partition, MirrorState::kGap, absl::OutOfRangeError(lost));
    return false;
  }
  notice_({.kind = NoticeKind::kGap,
           .severity = NoticeSeverity::kWarning,
           .text = absl::StrCat(partition.source.ToString(), ": ", lost, "; copying the records after them"),
           .partitions = {partition.source}});
  return true;
}

}  // namespace slipstream
