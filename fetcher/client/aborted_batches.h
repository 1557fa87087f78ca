// Which records of a fetch response belong to aborted transactions.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "log/record/record_batch.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {

// Says which batches of a response belong to aborted transactions, as Kafka's consumer does with isolation level
// read_committed.
class AbortedBatches {
 public:
  explicit AbortedBatches(const PartitionData& data)
      : AbortedBatches(data.aborted_transactions.value_or(std::vector<AbortedTransaction>())) {}
  explicit AbortedBatches(std::vector<AbortedTransaction> transactions) : transactions_(std::move(transactions)) {
    std::ranges::sort(transactions_, {}, &AbortedTransaction::first_offset);
  }

  // REQUIRES: called for every batch, in order.
  bool Contains(const RecordBatchView& batch) {
    for (; next_ < transactions_.size() && transactions_[next_].first_offset <= batch.last_offset(); ++next_)
      open_.insert(transactions_[next_].producer_id);
    if (batch.is_control()) {
      open_.erase(batch.producer_id());  // only an aborted transaction is in the set, so this marker ends it
      return false;
    }
    return batch.is_transactional() && open_.contains(batch.producer_id());
  }

 private:
  std::vector<AbortedTransaction> transactions_;
  size_t next_ = 0;
  absl::flat_hash_set<int64_t> open_;  // producers
};

}  // namespace slipstream
