// Tells compaction which batches belong to aborted transactions, and which markers have no data left (LOG-158). Has to
// see all batches of a log once, in order.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <optional>
#include <span>
#include <vector>

#include "log/record/record_batch.h"
#include "log/segment/transaction_index.h"

namespace slipstream {

class TransactionFilter {
 public:
  // `aborted`: the aborted transactions that began in these batches, in the order of their markers. Those with all data
  // below `log_start` may be missing, because recovery does not read anything there.
  TransactionFilter(std::span<const AbortedTransactionEntry> aborted, Offset log_start);

  // Returns true for a batch of an aborted transaction. REQUIRES: not a control batch.
  bool OnData(const RecordBatchView& batch);

  struct Marker {
    bool needed = true;                              // data of its transaction is left, or it ends no transaction
    std::optional<AbortedTransactionEntry> aborted;  // the transaction index entry that it still needs
  };
  // Looks at a marker. kDataLoss: it aborts data that consumers can see, but no index has the transaction. REQUIRES: a
  // control batch.
  absl::StatusOr<Marker> OnControl(const RecordBatchView& batch);

 private:
  const AbortedTransactionEntry* FirstNotBefore(int64_t producer_id, Offset offset) const;  // by marker

  absl::flat_hash_map<int64_t, std::vector<AbortedTransactionEntry>> aborted_;  // by producer
  Offset log_start_;
  absl::flat_hash_map<int64_t, Offset> last_data_;  // by producer: its last batch in the transaction that is open here
};

}  // namespace slipstream
