// Writes the checked batches of one Produce request. Most go into the page cache at once. The others have to wait, for
// a roll or a large write for example, and do so side by side.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <chrono>
#include <vector>

#include "broker/partition/producer_sequence.h"
#include "broker/requests/produce_handler.h"

namespace slipstream {

class ProduceHandler::Appends {
 public:
  // All outlive this.
  Appends(ProduceHandler& handler, const ProduceRequest& request, const ProduceDemands& demands,
          const asio::any_io_executor& executor);

  // Batches of one partition are appended in the order of these calls.
  void Add(BatchWrite write);
  // Returns once the batches that were added so far are appended or refused.
  asio::awaitable<void> WriteAll();
  // Returns once each batch has its response.
  asio::awaitable<void> Finish(WaitingClient& client);

 private:
  bool AppendNow(BatchWrite& write);  // false: it has to wait
  asio::awaitable<void> Append(BatchWrite& write);
  asio::awaitable<void> AppendTogether();
  // Returns true if the batch may be appended now. Otherwise it is refused, or is in the log already.
  bool Admit(BatchWrite& write, const absl::StatusOr<SequenceVerdict>& sequence);
  void OnAppended(BatchWrite& write, const absl::StatusOr<Offset>& appended);
  void OnInLog(BatchWrite& write, Offset base_offset);
  static void EndAppend(BatchWrite& write);

  ProduceHandler& handler_;
  const ProduceDemands& demands_;
  const asio::any_io_executor& executor_;
  const std::chrono::milliseconds timeout_;
  std::vector<BatchWrite> writes_;
  std::vector<size_t> waiting_;  // places in writes_
  absl::flat_hash_set<const HostedPartition*> waiting_partitions_;
};

}  // namespace slipstream
