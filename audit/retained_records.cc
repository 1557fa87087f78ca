#include "audit/retained_records.h"

#include <algorithm>
#include <cstdint>
#include <limits>

#include "fetcher/client/committed_batches.h"
#include "log/base/status.h"
#include "session/admin/broker_connections.h"

namespace slipstream {
namespace {

constexpr int64_t kLastDeletedOffsets = 100;  // they are the likeliest to be too young

int64_t BytesToReadForAges(Promise promise) {
  if (promise == Promise::kComplete) return std::numeric_limits<int64_t>::max();
  return AllowsLag(promise) ? kFirstReadBytes / 2 : 4 * kReadBytes;
}

// Returns the first offset of the source for which this bound lies in the copy; at most the note's position.
Offset FirstOffsetKept(const DeletedRecords& deleted, Offset CopyBounds::*bound) {
  Offset low = deleted.note->origin().source, high = deleted.note->position().source;
  while (low < high) {
    const Offset middle = low + (high - low) / 2;
    if (deleted.note->PlaceOf(middle).*bound >= deleted.copy_start)
      high = middle;
    else
      low = middle + 1;
  }
  return high;
}

// The offsets of the source whose ages are still to read.
struct UnreadAges {
  Offset from;
  Offset counted_end;       // it moves on for each offset that the copy has left out
  Offset end_min, end_max;  // by the note

  Offset end() const { return std::clamp(counted_end, end_min, std::max(end_min, end_max)); }
};

// Reads about `bytes` of them. Returns false if a record is too young, or cannot be read.
asio::awaitable<absl::StatusOr<bool>> AreNextExpired(PartitionReader& source, const DeletedRecords& deleted,
                                                     UnreadAges& unread, int64_t bytes) {
  CommittedBatches batches(source, deleted.partition, unread.from, kFirstReadBytes);
  bool is_young = false;
  const auto look = [&](const Record& record) {
    is_young |= record.offset >= unread.from && record.offset < unread.end() && record.timestamp >= deleted.oldest;
  };
  while (unread.from < unread.end() && bytes > 0) {
    const absl::StatusOr<const CommittedBatch*> next = co_await batches.Next();
    if (IsRetriable(next.status())) co_return next.status();
    if (!next.ok()) co_return false;
    if (*next == nullptr) {
      unread.from = unread.end();
      co_return !batches.IsOpenBelow(unread.end());
    }
    const RecordBatchView batch = (*next)->view;
    if (batch.base_offset() < unread.end() && !(*next)->is_visible)
      unread.counted_end = unread.counted_end + (batch.next_offset() - std::max(batch.base_offset(), unread.from));
    if (batch.max_timestamp() >= deleted.oldest && (!batches.VisitRecords(look).ok() || is_young)) co_return false;
    bytes -= std::ssize(batch.bytes());
    unread.from = batch.next_offset();
  }
  co_return true;
}

}  // namespace

asio::awaitable<absl::StatusOr<Offset>> PassExpiredRecords(PartitionReader& source, const DeletedRecords& deleted,
                                                           Offset found, Promise promise) {
  const Offset from = std::max(found, deleted.note->origin().source);
  UnreadAges unread{.from = from,
                    .counted_end = from + (deleted.copy_start - deleted.note->PlaceOf(from).highest),
                    .end_min = FirstOffsetKept(deleted, &CopyBounds::highest),
                    .end_max = FirstOffsetKept(deleted, &CopyBounds::lowest)};
  SLIP_CO_ASSIGN_OR_RETURN(const bool are_first_expired,
                           co_await AreNextExpired(source, deleted, unread, BytesToReadForAges(promise)));
  if (!are_first_expired) co_return found;
  const bool skips_some = unread.end() - unread.from > kLastDeletedOffsets;
  if (skips_some) unread.from = unread.end() + -kLastDeletedOffsets;
  SLIP_CO_ASSIGN_OR_RETURN(const bool are_last_expired,
                           co_await AreNextExpired(source, deleted, unread, BytesToReadForAges(Promise::kComplete)));
  if (!are_last_expired) co_return found;
  if (!skips_some) co_return unread.end();
  co_return absl::UnimplementedError("only verify --complete reads the ages of all records that the copy has deleted");
}

}  // namespace slipstream
