#include "mirror/groups/next_record.h"

#include <algorithm>
#include <utility>

#include "fetcher/client/committed_batches.h"
#include "fetcher/client/record_fingerprint.h"
#include "log/status.h"

namespace slipstream {
namespace {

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

}  // namespace slipstream
