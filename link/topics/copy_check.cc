#include "link/topics/copy_check.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>

#include "link/records/linked_log.h"
#include "log/status.h"

namespace slipstream {
namespace {

// As ReadLastBatch does for a log of this broker.
asio::awaitable<absl::StatusOr<std::optional<LastBatch>>> FetchLastBatch(PartitionReader& reader,
                                                                         TopicPartition partition, Offset start,
                                                                         Offset end) {
  FetchExchange exchange;
  for (int64_t back = 1;; back *= 2) {
    const Offset from = std::max(start, end + -back);
    std::optional<LastBatch> last;
    for (Offset at = from, before{-1}; at < end && at > before;) {
      SLIP_CO_ASSIGN_OR_RETURN(const PartitionData* const data, co_await reader.Read(partition, at, exchange));
      before = at;
      for (BatchWalker walker(data->records.bytes); walker.Next();) {
        NoteLastBatch(walker.batch(), last);
        at = last->log_end;
      }
    }
    if (from == start || (last && !last->is_control)) co_return last;
  }
}

}  // namespace

asio::awaitable<absl::Status> CheckCopy(PartitionReader& source, TopicPartition from, PartitionReader& target,
                                        TopicPartition to) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset target_start, co_await target.StartOf(to));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset target_end, co_await target.EndOf(to));
  const absl::StatusOr<std::optional<LastBatch>> last = co_await FetchLastBatch(target, to, target_start, target_end);
  if (!last.ok()) co_return last.status();
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_end, co_await source.EndOf(from));
  if (source_end < target_end)
    co_return absl::FailedPreconditionError(absl::StrCat(to.ToString(), " has records up to offset ", target_end.value,
                                                         ", but the source ends at ", source_end.value));
  if (!*last) co_return absl::OkStatus();
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_start, co_await source.StartOf(from));
  if (source_start >= (*last)->next_offset)
    co_return absl::FailedPreconditionError(
        absl::StrCat("the source has deleted its records below offset ", source_start.value, ", so those of ",
                     to.ToString(), ", up to offset ", target_end.value, ", cannot be compared with them"));
  FetchExchange exchange;
  for (Offset at = std::max((*last)->base_offset, source_start), before{-1}; at < (*last)->log_end && at > before;) {
    SLIP_CO_ASSIGN_OR_RETURN(const PartitionData* const data, co_await source.Read(from, at, exchange));
    before = at;
    for (BatchWalker walker(data->records.bytes); walker.Next();) {
      if (!Continues(**last, walker.batch()))
        co_return absl::FailedPreconditionError(absl::StrCat("the source has other records than ", to.ToString(),
                                                             " from offset ", (*last)->base_offset.value, " on"));
      at = walker.batch().next_offset();
    }
  }
  co_return absl::OkStatus();
}

}  // namespace slipstream
