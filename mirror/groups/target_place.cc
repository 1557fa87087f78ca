#include "mirror/groups/target_place.h"

#include <algorithm>
#include <utility>

#include "fetcher/client/committed_batches.h"
#include "fetcher/client/record_fingerprint.h"
#include "log/status.h"
#include "mirror/position/position_finder.h"

namespace slipstream {
namespace {

// Returns how many records a mirror copies from `start` to `end`; nullopt: some may be gone.
asio::awaitable<absl::StatusOr<std::optional<int64_t>>> CountRecords(PartitionReader& reader, TopicPartition partition,
                                                                     Offset start, Offset end) {
  if (start < end) {
    SLIP_CO_ASSIGN_OR_RETURN(const Offset log_start, co_await reader.StartOf(partition));
    if (log_start > start) co_return std::nullopt;
  }
  int64_t count = 0;
  CommittedBatches batches(reader, std::move(partition), start);
  for (Offset at = start; at < end;) {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const next, co_await batches.Next());
    if (next == nullptr) co_return std::nullopt;
    const RecordBatchView batch = next->view;
    if (batch.base_offset() > at) co_return std::nullopt;
    const Offset to = std::min(batch.next_offset(), end);
    if (next->is_visible) {
      if (batch.record_count() <= batch.last_offset_delta()) co_return std::nullopt;
      count += to - at;
    }
    at = to;
  }
  co_return count;
}

// nullopt: the source lacks records by now that may have been copied, or some were copied twice.
asio::awaitable<absl::StatusOr<std::optional<Offset>>> CountToTarget(PartitionReader& source, TopicPartition partition,
                                                                     Offset offset, NotedPlace around) {
  const absl::StatusOr<std::optional<int64_t>> before =
      co_await CountRecords(source, partition, around.before->source, offset);
  if (!before.ok()) co_return before.status();
  if (!*before) co_return std::nullopt;
  const absl::StatusOr<std::optional<int64_t>> after =
      co_await CountRecords(source, partition, offset, around.after.source);
  if (!after.ok()) co_return after.status();
  // Else some are there twice.
  if (!*after || **before + **after != around.after.target - around.before->target) co_return std::nullopt;
  co_return around.before->target + **before;
}

constexpr int64_t kSearchedMax = 100'000;  // offsets of each log

// Returns the first record from `start` on; nullopt: there is none, or an equal one follows.
asio::awaitable<absl::StatusOr<std::optional<RecordFingerprint>>> ReadUniqueRecord(PartitionReader& reader,
                                                                                   TopicPartition partition,
                                                                                   Offset start, Offset end) {
  std::optional<RecordFingerprint> first;
  bool is_repeated = false;
  CommittedBatches batches(reader, std::move(partition), start);
  for (Offset at = start; at < end && !is_repeated;) {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const next, co_await batches.Next());
    if (next == nullptr) break;
    at = next->view.next_offset();
    SLIP_CO_RETURN_IF_ERROR(batches.VisitRecords([&](const Record& record) {
      const RecordFingerprint print = RecordFingerprint::Of(record);
      is_repeated = is_repeated || first == print;
      if (!first) first = print;
    }));
  }
  if (is_repeated) first.reset();
  co_return first;
}

asio::awaitable<absl::StatusOr<std::optional<Offset>>> FindFirstEqual(PartitionReader& reader, TopicPartition partition,
                                                                      Offset start, Offset end,
                                                                      RecordFingerprint wanted) {
  std::optional<Offset> found;
  CommittedBatches batches(reader, std::move(partition), start);
  for (Offset at = start; at < end && !found;) {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const next, co_await batches.Next());
    if (next == nullptr) break;
    at = next->view.next_offset();
    SLIP_CO_RETURN_IF_ERROR(batches.VisitRecords([&](const Record& record) {
      if (!found && RecordFingerprint::Of(record) == wanted) found = record.offset;
    }));
  }
  co_return found;
}

}  // namespace

asio::awaitable<absl::StatusOr<std::optional<Offset>>> FindNextRecord(PartitionReader& source, TopicPartition from,
                                                                      Offset offset, PartitionReader& target,
                                                                      TopicPartition to, NotedPlace around) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_end, co_await source.EndOf(from));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_start, co_await source.StartOf(from));
  // Records that the source has deleted by age may still be at the target, and the group has not read them.
  if (offset < source_start || source_end - offset > kSearchedMax) co_return std::nullopt;
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<RecordFingerprint> next,
                           co_await ReadUniqueRecord(source, from, offset, source_end));
  if (!next) co_return std::nullopt;
  SLIP_CO_ASSIGN_OR_RETURN(const Offset target_start, co_await target.StartOf(to));
  const Offset start = std::max(std::max(around.lowest, target_start), around.after.target + -kSearchedMax);
  co_return co_await FindFirstEqual(target, std::move(to), start, around.after.target, *next);
}

asio::awaitable<absl::StatusOr<TargetPlace>> FindTargetPlace(const PlaceSearch& search, Offset offset,
                                                             std::optional<NotedPlace> noted) {
  if (noted && noted->lowest == noted->highest) co_return TargetPlace{noted->lowest, true};
  if (noted && noted->before && noted->after.source - noted->before->source <= search.counted_offsets_max) {
    SLIP_CO_ASSIGN_OR_RETURN(const std::optional<Offset> counted,
                             co_await CountToTarget(search.source, search.at_source, offset, *noted));
    if (counted) co_return TargetPlace{*counted, true};
  }
  const absl::StatusOr<Offset> found =
      co_await FindTargetOffset(search.source, search.at_source, offset, search.target, search.at_target,
                                noted ? std::optional(noted->lowest) : std::nullopt);
  if (!found.ok() && !(noted && absl::IsNotFound(found.status()))) co_return found.status();
  if (!noted) co_return TargetPlace{*found};
  Offset place = found.value_or(noted->lowest);
  if (place < noted->highest) {  // neither search skips a record, so the later result is the better one
    SLIP_CO_ASSIGN_OR_RETURN(
        const std::optional<Offset> next,
        co_await FindNextRecord(search.source, search.at_source, offset, search.target, search.at_target, *noted));
    place = std::max(place, next.value_or(place));
  }
  co_return TargetPlace{std::clamp(place, noted->lowest, noted->highest)};
}

}  // namespace slipstream
