#include "mirror/groups/counted_place.h"

#include <algorithm>

#include "fetcher/client/committed_batches.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr int64_t kCountedMax = 100'000;  // offsets: pairs lie the nearer to each other the newer they are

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

}  // namespace

asio::awaitable<absl::StatusOr<std::optional<Offset>>> CountToTarget(PartitionReader& source, TopicPartition partition,
                                                                     Offset offset, NotedPlace around) {
  if (!around.before || around.after.source - around.before->source > kCountedMax) co_return std::nullopt;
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

}  // namespace slipstream
