#include "link/promote/source_transactions.h"

#include <absl/strings/match.h>

namespace slipstream {

asio::awaitable<absl::StatusOr<TransactionsByProducer>> ListTransactionsOf(std::vector<int64_t> producers,
                                                                           Admin& source) {
  TransactionsByProducer transactions;
  for (const int64_t producer : producers) transactions[producer].producer_id = producer;
  if (producers.empty()) co_return transactions;
  const std::vector<BrokerId> coordinators = source.LiveBrokers();  // each broker lists its own only
  for (const BrokerId coordinator : coordinators) {
    const absl::StatusOr<std::vector<ListedTransaction>> listed =
        co_await source.ListTransactions(coordinator, producers);
    if (absl::IsUnimplemented(listed.status())) continue;
    if (!listed.ok()) co_return listed.status();
    for (const ListedTransaction& transaction : *listed) transactions[transaction.producer_id] = transaction;
  }
  co_return transactions;
}

bool IsEnding(const ListedTransaction& transaction) { return absl::StartsWith(transaction.state, "Prepare"); }

}  // namespace slipstream
