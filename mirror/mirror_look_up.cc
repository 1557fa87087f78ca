// The part of Mirror that finds out where the copy of one partition continues, and asks the user if guessing could lose
// or double records.
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/status.h"
#include "mirror/mirror.h"
#include "mirror/position/copy_end.h"

namespace slipstream {

const StartAt* Mirror::StartOfNewCopy(const MirroredPartition& partition) const {
  const StartAt* const start = FindStart(config_.start_at, partition.source);
  return start == nullptr || (start->name.empty() && !is_first_start_) ? nullptr : start;
}

// Without notes each start looks like the first one, and records that came meanwhile would be left out.
bool Mirror::CannotTellWhereToBegin(const MirroredPartition& partition) const {
  const StartAt* const start = FindStart(config_.start_at, partition.source);
  return start != nullptr && start->name.empty() && positions_.is_refused();
}

const StartAt* Mirror::AnswerTo(const MirroredPartition& partition, const MirrorPosition& position) const {
  const StartAt* const start = FindStart(config_.start_at, partition.source);
  // What was said before the question came up would double records, or leave some out.
  const bool is_answer = start != nullptr && !start->name.empty() && partition.copied_to < Offset{0};
  if (position.question == OpenQuestion::kNoPlace || position.question == OpenQuestion::kNewTopic)
    return is_answer ? start : nullptr;
  if (is_answer && start->place == StartPlace::kOffset && start->value >= position.source_next.value) return start;
  return FindCommonEnd(config_.start_at, partition.source);
}

asio::awaitable<absl::StatusOr<MirrorPosition>> Mirror::LookUpPosition(PositionSearch search) {
  MirroredPartition& partition = *search.partition;
  const absl::StatusOr<std::optional<MirrorPosition>> way_back = co_await LookUpWayBack(partition);
  if (!way_back.ok()) co_return way_back.status();
  const absl::StatusOr<CopyEnd> end = co_await FindCopyEnd(source_partitions_, partition.source, target_partitions_,
                                                           partition.target, *way_back, partition.note);
  if (!end.ok()) co_return end.status();
  if (!search.is_newest()) co_return absl::UnavailableError("another search has begun");
  if (!end->follows_note) partition.note = std::nullopt;
  MirrorPosition position = end->position;
  if (partition.deleted_copy_of >= 0 && position.producer.producer_id == partition.deleted_copy_of) {
    // The topic was created again while a batch was on its way, which went to its beginning.
    const absl::StatusOr<Offset> start = co_await source_partitions_.StartOf(partition.source);
    if (!start.ok()) co_return start.status();
    position = {.source_next = *start,
                .last_epoch = {},
                .target_end = position.target_end,
                .producer = position.producer,
                .is_jump = true};
  }
  if (partition.question != OpenQuestion::kNone) {
    position.question = partition.question;
    if (partition.lost_from >= Offset{0}) position.source_next = partition.lost_from;
  }
  const bool is_certain = position.question == OpenQuestion::kNone && !position.has_gap &&
                          !(position.is_empty && position.target_end > Offset{0});
  if (!is_certain && !notes_are_read_ && !partition.note)
    co_return absl::UnavailableError("the target's notes cannot be read, and the records do not tell the position");
  SLIP_CO_RETURN_IF_ERROR(co_await UseAnswer(partition, position));
  // The target still knows the sequence of this producer, though its records have expired.
  const bool needs_new_id = position.producer.producer_id < 0 && position.target_end > Offset{0} &&
                            partition.new_producer_id == new_producer_.producer_id;
  if (needs_new_id)
    if (const absl::Status renewed = co_await RenewProducerId(partition.target); !renewed.ok())
      co_return absl::UnavailableError(renewed.message());
  co_return position;
}

asio::awaitable<absl::Status> Mirror::UseAnswer(MirroredPartition& partition, MirrorPosition& position) {
  if (position.is_empty && CannotTellWhereToBegin(partition))
    co_return absl::FailedPreconditionError(
        "--start-at needs notes in the target, which refuses them; name the topic, as in --start-at 'TOPIC=end', or "
        "allow the mirror's user to READ groups there");
  const StartAt* const start = position.question != OpenQuestion::kNone ? AnswerTo(partition, position)
                               : position.is_empty                      ? StartOfNewCopy(partition)
                                                                        : nullptr;
  if (start == nullptr) co_return absl::OkStatus();
  const StartAt answer = *start;
  if (position.question == OpenQuestion::kAhead) SLIP_CO_RETURN_IF_ERROR(co_await KeepUncopied(partition, position));
  co_return co_await StartWhereAsked(partition, answer, position);
}

asio::awaitable<absl::Status> Mirror::StartWhereAsked(MirroredPartition& partition, StartAt start,
                                                      MirrorPosition& position) {
  const TopicPartition name = partition.source;
  const absl::StatusOr<Offset> first = co_await source_partitions_.StartOf(name);
  if (!first.ok()) co_return first.status();
  const absl::StatusOr<Offset> end = co_await source_partitions_.EndOf(name);
  if (!end.ok()) co_return end.status();
  Offset next = start.place == StartPlace::kBeginning ? *first
                : start.place == StartPlace::kOffset  ? Offset{start.value}
                : start.place == StartPlace::kCommonEnd
                    ? std::clamp(position.source_next, *first, std::max(*first, *end))
                    : *end;
  if (start.place == StartPlace::kTime) {
    const absl::StatusOr<std::optional<Offset>> at =
        co_await source_partitions_.OffsetAt(name, Timestamp{std::max<int64_t>(0, start.value)});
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
  position.question = partition.question = OpenQuestion::kNone;
  position.is_jump = true;
  co_return absl::OkStatus();
}

}  // namespace slipstream
