#include "tools/mirror/position/uncopied_keys.h"

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>

#include "fetcher/client/committed_batches.h"
#include "fetcher/client/key_table.h"
#include "log/base/status.h"

namespace slipstream {
namespace {

constexpr size_t kKeysPerSearchMax = 25'000;  // 2.4 MB, and 100 searches run at once

asio::awaitable<absl::Status> AddKeysOfRange(const LogRange& range, KeyTable::Side side, KeyTable& table) {
  CommittedBatches batches(range.reader, range.partition, range.start, kFirstReadBytes);
  for (Offset at = range.start; at < range.end;) {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const next, co_await batches.Next());
    if (next == nullptr) co_return batches.CheckNoneIsOpenBelow(range.end);
    SLIP_CO_RETURN_IF_ERROR(batches.VisitRecords([&](const Record& record) {
      if (record.offset < range.end) table.Add(side, record);
    }));
    at = next->view.next_offset();
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> FillSliceFromRanges(const LogRange& source, const LogRange& copy, KeyTable& table) {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  for (;;) {
    const KeyTable::Replayed replayed = table.Replay([](KeyEntry&, const RecordRemark&) {});
    if (replayed == KeyTable::Replayed::kReadLogs) break;
    co_await asio::post(executor, asio::use_awaitable);  // other partitions continue
    if (replayed == KeyTable::Replayed::kDone) co_return absl::OkStatus();
  }

  SLIP_CO_RETURN_IF_ERROR(co_await AddKeysOfRange(copy, KeyTable::Side::kCopy, table));
  co_return co_await AddKeysOfRange(source, KeyTable::Side::kSource, table);
}

}  // namespace

asio::awaitable<absl::StatusOr<Offset>> FindFirstUncopiedKey(const LogRange& source, const LogRange& copy) {
  Offset first = source.end;
  KeyTable table(kKeysPerSearchMax);
  do {
    SLIP_CO_RETURN_IF_ERROR(co_await FillSliceFromRanges(source, copy, table));
    table.ForEachDifference([&first](const KeyTable::Digest&, const KeyEntry& key) {
      if (key.source.offset >= Offset{0}) first = std::min(first, key.source.offset);
    });
  } while (table.NextSlice());
  co_return first;
}

}  // namespace slipstream
