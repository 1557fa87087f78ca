#include "mirror/position/position_decider.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "fetcher/client/same_topic.h"
#include "log/status.h"
#include "mirror/position/copy_end.h"
#include "mirror/position/noted_position.h"
#include "mirror/position/open_question.h"
#include "mirror/position/repair_header.h"

namespace slipstream {

PositionDecider::PositionDecider(asio::io_context& io, const MirrorConfig& config, const MirrorClusters& clusters,
                                 PositionNotes& notes, const MirrorNotices& notice)
    : io_(io),
      config_(config),
      clusters_(clusters),
      notes_(notes),
      notice_(notice),
      readers_{{io, config.source.client, clusters.source(), "source"},
               {io, config.target.client, clusters.target(), "target"}},
      failback_(io, config, clusters, readers_, notice) {}

void PositionDecider::Close() {
  readers_.source.Close();
  readers_.target.Close();
  failback_.Close();
}

void PositionDecider::CheckNote(SearchedPartition& searched) {
  MirroredPartition& partition = searched.partition;
  notes_.Load(partition);
  const PositionNote* const note = notes_.Find(partition);
  if (note == nullptr) return;
  if (AreDifferentTopics(note->target_topic_id, partition.target_topic_id.value_or(Uuid{}))) {
    searched.deleted_copy_of = note->producer.producer_id;
    return notes_.Discard(partition);
  }
  if (AreDifferentTopics(note->source_topic_id, partition.source_topic_id)) searched.question = OpenQuestion::kNewTopic;
  if (note->source_topic_id.IsZero() || partition.source_topic_id.IsZero()) searched.must_compare = true;
}

asio::awaitable<std::vector<std::optional<MirrorPosition>>> PositionDecider::DecideByEnds(
    std::vector<PositionSearch> searches) {
  std::vector<TopicPartition> here, there;
  for (const PositionSearch& search : searches) {
    here.push_back(search.of->partition.source);
    there.push_back(search.of->partition.target);
  }
  PartitionReader::Offsets target_ends;
  const auto ask_target = [&]() -> asio::awaitable<void> {
    target_ends = co_await readers_.target.ReplicatedEndsOf(std::move(there));
  };
  TaskGroup target(io_);  // while the source is asked
  target.Spawn(ask_target());
  const PartitionReader::Offsets source_starts = co_await readers_.source.StartsOf(here);
  const PartitionReader::Offsets source_ends = co_await readers_.source.EndsOf(std::move(here));
  co_await target.WaitForAll();
  // Records without a note may be those of a mirror whose notes somebody has deleted.
  for (const PositionSearch& search : searches)
    if (notes_.Find(search.of->partition) == nullptr &&
        target_ends.at(search.of->partition.target).value_or(Offset{0}) > Offset{0})
      EndFirstStart();
  std::vector<std::optional<MirrorPosition>> positions;
  for (const PositionSearch& search : searches) {
    const MirroredPartition& partition = search.of->partition;
    const absl::StatusOr<Offset>& start = source_starts.at(partition.source);
    const absl::StatusOr<Offset>& end = source_ends.at(partition.source);
    const absl::StatusOr<Offset>& target_end = target_ends.at(partition.target);
    std::optional<MirrorPosition>& position = positions.emplace_back();
    if (!start.ok() || !end.ok() || !target_end.ok() || search.of->question != OpenQuestion::kNone) continue;
    if (search.of->must_compare && *target_end > Offset{0}) continue;
    if (const PositionNote* const note = notes_.Find(partition))
      position = PositionFromEnds(*note, {*start, *end, *target_end});
    else if (*target_end == Offset{0} && StartOfNewCopy(partition) == nullptr && !CannotTellWhereToBegin(partition))
      position = {.source_next = *start, .last_epoch = {}, .target_end = {0}, .producer = {}, .is_empty = true};
  }
  co_return positions;
}

asio::awaitable<absl::StatusOr<MirrorPosition>> PositionDecider::Decide(PositionSearch search) {
  SearchedPartition& searched = *search.of;
  MirroredPartition& partition = searched.partition;
  std::optional<PositionNote> note;
  if (const PositionNote* const known = notes_.Find(partition)) note = *known;
  const Offset noted = note ? note->next.source : Offset{};
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<MirrorPosition> way_back, co_await failback_.LookUp(partition, noted));
  const std::string copy_id =
      RepairedCopyId(clusters_.source().cluster_id, clusters_.target().cluster_id, partition.source_topic_id);
  SLIP_CO_ASSIGN_OR_RETURN(const CopyEnd end, co_await FindCopyEnd(readers_.source, partition.source, readers_.target,
                                                                   partition.target, way_back, note, copy_id));
  MirrorPosition position = end.position;
  if (searched.must_compare && end.follows_note && searched.question == OpenQuestion::kNone)
    SLIP_CO_RETURN_IF_ERROR(co_await CompareLastRecords(partition, *note, position));
  if (!search.is_newest()) co_return absl::UnavailableError("another search has begun");
  if (!end.follows_note) notes_.Discard(partition);
  if (searched.deleted_copy_of >= 0 && position.producer.producer_id == searched.deleted_copy_of) {
    // The topic was created again while a batch was on its way, which went to its beginning.
    SLIP_CO_ASSIGN_OR_RETURN(const Offset start, co_await readers_.source.StartOf(partition.source));
    position = {.source_next = start,
                .last_epoch = {},
                .target_end = position.target_end,
                .producer = position.producer,
                .is_jump = true};
  }
  // The lost records may have been fetched, but not written.
  const bool is_before_loss =
      position.question == OpenQuestion::kNone && !position.is_jump && position.source_next < searched.lost_from;
  if (searched.question != OpenQuestion::kNone && !is_before_loss) {
    const bool is_known = end.follows_note || position.question == OpenQuestion::kNone;
    position.question = searched.question;
    if (searched.lost_from >= Offset{0})
      position.source_next = is_known ? std::min(position.source_next, searched.lost_from) : searched.lost_from;
  }
  const bool is_certain = position.question == OpenQuestion::kNone && !position.has_gap &&
                          !(position.is_empty && position.target_end > Offset{0});
  if (!is_certain && !notes_.are_read() && !end.follows_note)
    co_return absl::UnavailableError("the target's notes cannot be read, and the records do not tell the position");
  SLIP_CO_RETURN_IF_ERROR(co_await UseAnswer(partition, position));
  if (position.producer.producer_id < 0 && position.target_end > Offset{0})  // its records have expired
    SLIP_CO_RETURN_IF_ERROR(co_await notes_.RenewProducerIdFor(partition));
  co_return position;
}

asio::awaitable<absl::Status> PositionDecider::CompareLastRecords(const MirroredPartition& partition, PositionNote note,
                                                                  MirrorPosition& position) {
  const bool has_lost = position.question == OpenQuestion::kSourceLostRecords;
  if (position.question != OpenQuestion::kNone && !has_lost) co_return absl::OkStatus();
  Sameness sameness = has_lost ? Sameness::kDifferent : Sameness::kUnproved;
  if (!has_lost && !position.is_jump && position.producer.base_sequence > 0) {
    SLIP_CO_ASSIGN_OR_RETURN(const auto source,
                             co_await ReadLastCommitted(readers_.source, partition.source, position.source_next));
    const auto copy = co_await ReadLastCommitted(readers_.target, partition.target, position.target_end);
    if (!copy.ok() && !absl::IsPermissionDenied(copy.status())) co_return copy.status();
    // A compacted target refuses records without a key, so they were left out.
    const bool may_be_left_out = source && source->print.key == 0 && copy.ok() && *copy && (*copy)->print.key != 0;
    if (copy.ok() && !may_be_left_out) sameness = CompareContents(*copy, source);
  }
  if (sameness == Sameness::kSame) co_return absl::OkStatus();
  SLIP_CO_ASSIGN_OR_RETURN(const LeaderEpoch epoch, co_await readers_.source.LeaderEpochOf(partition.source));
  const LeaderEpoch last_epoch = std::max(note.last_epoch, position.last_epoch);
  if (sameness == Sameness::kUnproved && (epoch < LeaderEpoch{0} || epoch >= last_epoch)) {
    if (position.target_end > Offset{0} && !std::exchange(has_reported_unproved_, true))
      notice_({.text = absl::StrCat(partition.source.ToString(),
                                    ": the last copied record cannot be compared with the source's, ",
                                    "so nothing proves that the topic is still the same; copying resumes")});
    co_return absl::OkStatus();
  }
  position.question = OpenQuestion::kOtherRecords;
  if (last_epoch < LeaderEpoch{0} || epoch <= last_epoch) co_return absl::OkStatus();
  // There was an election, which may explain the difference.
  SLIP_CO_ASSIGN_OR_RETURN(const auto epoch_end, co_await readers_.source.EndOfEpoch(partition.source, last_epoch));
  if (epoch_end && (has_lost || HasLostRecords(*epoch_end, last_epoch, position.source_next))) {
    position.question = OpenQuestion::kSourceLostRecords;
    position.source_next = std::min(position.source_next, epoch_end->end_offset);
  }
  co_return absl::OkStatus();
}

std::string PositionDecider::DescribeQuestionOf(const MirroredPartition& partition,
                                                const MirrorPosition& position) const {
  std::string text = DescribeQuestion(position, partition.source, partition.target, clusters_.target());
  if (failback_.lacks_notes())
    text +=
        "; if this is a failback, first allow the mirror's user to DESCRIBE groups that begin "
        "with slipstream-mirror- in the source, and start again";
  return text;
}

const StartAt* PositionDecider::StartOfNewCopy(const MirroredPartition& partition) const {
  const StartAt* const start = FindStart(config_.start_at, partition.source);
  return start == nullptr || (start->name.empty() && !is_first_start_) ? nullptr : start;
}

// Without notes each start looks like the first one, and records that came meanwhile would be left out.
bool PositionDecider::CannotTellWhereToBegin(const MirroredPartition& partition) const {
  const StartAt* const start = FindStart(config_.start_at, partition.source);
  return start != nullptr && start->name.empty() && notes_.store().is_refused();
}

const StartAt* PositionDecider::AnswerTo(const MirroredPartition& partition, const MirrorPosition& position) const {
  const StartAt* const start = FindStart(config_.start_at, partition.source);
  // What was said before the question came up would double records, or leave some out.
  const bool is_answer = start != nullptr && !start->name.empty() && partition.copied_to < Offset{0};
  if (position.question == OpenQuestion::kNoPlace || position.question == OpenQuestion::kNewTopic ||
      position.question == OpenQuestion::kOtherRecords)
    return is_answer ? start : nullptr;
  if (is_answer && start->place == StartPlace::kOffset && start->value >= position.source_next.value) return start;
  return FindCommonEnd(config_.start_at, partition.source);
}

asio::awaitable<absl::Status> PositionDecider::UseAnswer(const MirroredPartition& partition, MirrorPosition& position) {
  if (position.is_empty && CannotTellWhereToBegin(partition))
    co_return absl::FailedPreconditionError(
        "--start-at needs notes in the target, which refuses them; name the topic, as in --start-at 'TOPIC=end', or "
        "allow the mirror's user to READ groups there");
  const StartAt* const start = position.question != OpenQuestion::kNone ? AnswerTo(partition, position)
                               : position.is_empty                      ? StartOfNewCopy(partition)
                                                                        : nullptr;
  if (start == nullptr) co_return absl::OkStatus();
  const StartAt answer = *start;
  if (position.question == OpenQuestion::kAhead)
    SLIP_CO_RETURN_IF_ERROR(co_await failback_.KeepUncopied(partition, position));
  co_return co_await StartWhereAsked(partition, answer, position);
}

asio::awaitable<absl::Status> PositionDecider::StartWhereAsked(const MirroredPartition& partition, StartAt start,
                                                               MirrorPosition& position) {
  const TopicPartition name = partition.source;
  const absl::StatusOr<Offset> first = co_await readers_.source.StartOf(name);
  if (!first.ok()) co_return first.status();
  const absl::StatusOr<Offset> end = co_await readers_.source.EndOf(name);
  if (!end.ok()) co_return end.status();
  Offset next = start.place == StartPlace::kBeginning ? *first
                : start.place == StartPlace::kOffset  ? Offset{start.value}
                : start.place == StartPlace::kCommonEnd
                    ? std::clamp(position.source_next, *first, std::max(*first, *end))
                    : *end;
  if (start.place == StartPlace::kTime) {
    const absl::StatusOr<std::optional<Offset>> at =
        co_await readers_.source.OffsetAt(name, Timestamp{std::max<int64_t>(0, start.value)});
    if (!at.ok()) co_return at.status();
    next = at->value_or(*end);
  }
  if (next < *first || next > *end)
    co_return absl::InvalidArgumentError(absl::StrCat("--start-at: ", name.ToString(), " has offsets ", first->value,
                                                      " to ", end->value, " at the source, not ", next.value));
  notice_({.kind = NoticeKind::kPartition,
           .text = absl::StrCat(name.ToString(), " is copied from offset ", next.value, " on, as --start-at says"),
           .partitions = {name}});
  if (start.place != StartPlace::kCommonEnd) {
    position.has_gap = false;
  } else if (next > position.source_next) {
    position.has_gap = true;
    position.gap_start = position.source_next;
  }
  position.source_next = next;
  position.last_epoch = LeaderEpoch{-1};
  position.question = OpenQuestion::kNone;
  position.is_jump = true;
  co_return absl::OkStatus();
}

}  // namespace slipstream
