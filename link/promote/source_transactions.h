// Asks the source about transactions whose records have no end in the copies. Only its coordinators know whether such a
// transaction is committed already: its end reaches the partitions later.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <vector>

#include "session/admin/admin.h"

namespace slipstream {

using TransactionsByProducer = std::map<int64_t, ListedTransaction>;

// Returns one transaction for each of `producers`. Its state is empty if no broker tells it: this client may not
// DESCRIBE it, the source has forgotten it, or its coordinator is older than Kafka 3.0.
asio::awaitable<absl::StatusOr<TransactionsByProducer>> ListTransactionsOf(std::vector<int64_t> producers,
                                                                           Admin& source);

// Returns true if the end is decided, and may be missing in some partitions yet.
bool IsEnding(const ListedTransaction& transaction);

}  // namespace slipstream
