#include <algorithm>

#include "fetcher/client/aborted_batches.h"
#include "fetcher/client/fetched_batches.h"
#include "log/compression.h"
#include "log/status.h"
#include "tool/console/consumed_topic.h"

namespace slipstream {

absl::StatusOr<bool> VisitRecords(const PartitionData& data, Offset& next,
                                  absl::FunctionRef<bool(const RecordBatchView& batch, const Record& record)> visit) {
  AbortedBatches aborted(data);
  std::vector<std::byte> storage;
  BatchWalker walker(data.records.bytes);
  while (walker.Next()) {
    const RecordBatchView batch = walker.batch();
    const bool is_hidden = aborted.Contains(batch) || batch.is_control();
    SLIP_RETURN_IF_ERROR(CheckCrc(batch));
    if (!is_hidden && batch.last_offset() >= next) {
      SLIP_ASSIGN_OR_RETURN(const ByteSpan plain, PlainRecords(batch, kOpenedBatchBytesMax, storage));
      RecordCursor cursor(batch, plain);
      while (cursor.Next()) {
        if (cursor.record().offset < next) continue;
        next = cursor.record().offset + 1;
        if (!visit(batch, cursor.record())) return false;
      }
      SLIP_RETURN_IF_ERROR(cursor.status());
    }
    next = std::max(next, batch.next_offset());
  }
  SLIP_RETURN_IF_ERROR(CheckFetched(data.records.bytes, walker));
  return true;
}

}  // namespace slipstream
