#include "mirror/position/copy_end.h"

#include "log/status.h"
#include "mirror/position/noted_position.h"
#include "mirror/position/position_finder.h"
#include "mirror/position/repair_header.h"
#include "mirror/position/same_offsets.h"

namespace slipstream {
namespace {

// Returns false if MirrorMaker 2 or an earlier release may have copied more, with a producer of its own.
bool IsSure(const CopyEnd& end) {
  if (end.follows_note) return end.position.question != OpenQuestion::kOthersWrote || end.position.has_own_behind;
  // Of a way back without a gap the notes tell all. Batches may be equal at the logs' beginning by chance.
  return end.position.question != OpenQuestion::kAhead || (end.is_way_back && !end.position.has_gap);
}

// Returns true if comparing the records has shown where the copy ends, and `end` was only a guess.
bool IsBetter(const MirrorPosition& compared, const CopyEnd& end) {
  if (compared.question != OpenQuestion::kNone) return false;
  if (end.follows_note) return true;
  return !compared.has_gap && !compared.is_jump && !compared.is_empty &&
         (!end.is_way_back || compared.source_next > end.position.source_next);
}

asio::awaitable<absl::StatusOr<std::optional<CopyEnd>>> FindWithoutRecords(PartitionReader& source, TopicPartition from,
                                                                           PartitionReader& target, TopicPartition to,
                                                                           std::optional<PositionNote> note) {
  absl::StatusOr<std::optional<MirrorPosition>> found;
  if (note)
    found = co_await FindNotedPosition(source, from, target, to, *note);
  else
    found = co_await FindExactCopy(source, from, target, to);
  if (!found.ok()) co_return found.status();
  if (!*found) co_return std::nullopt;
  co_return CopyEnd{.position = **found, .follows_note = note.has_value()};
}

}  // namespace

asio::awaitable<absl::StatusOr<CopyEnd>> FindCopyEnd(PartitionReader& source, TopicPartition from,
                                                     PartitionReader& target, TopicPartition to,
                                                     std::optional<MirrorPosition> way_back,
                                                     std::optional<PositionNote> note, std::string copy_id) {
  const ProducerStamp noted = note ? note->producer : ProducerStamp{};
  std::optional<CopyEnd> end;
  if (way_back) {
    end = CopyEnd{.position = *way_back, .is_way_back = true};
  } else {
    const absl::StatusOr<std::optional<CopyEnd>> found =
        co_await FindWithoutRecords(source, from, target, to, std::move(note));
    if (!found.ok()) co_return found.status();
    end = *found;
  }
  if (end && IsSure(*end)) co_return *end;
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<MirrorPosition> repaired,
                           co_await FindRepairedPosition(source, from, target, to, copy_id, noted));
  if (repaired) co_return CopyEnd{.position = *repaired};
  SLIP_CO_ASSIGN_OR_RETURN(const MirrorPosition compared, co_await CompareLogs(source, from, target, to));
  if (end && !IsBetter(compared, *end)) co_return *end;
  co_return CopyEnd{.position = compared};
}

}  // namespace slipstream
