// The embedder as the way to the coordinators of transactions: hears of a check in a callback, and answers it with
// Replicas::AnswerCheck. Used on a shard's thread.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <chrono>
#include <functional>
#include <utility>
#include <vector>

#include "broker/partition/delayed_operation.h"
#include "broker/transactions.h"
#include "embed/replicas/settings.h"
#include "slipstream/replicas.h"

namespace slipstream {

class TransactionChecks {
 public:
  using Ask = std::function<void(Replicas::TransactionCheck)>;

  // The checks of one Append.
  class OfAppend final : public TransactionCoordinators {
   public:
    OfAppend(TransactionChecks& checks, std::chrono::milliseconds timeout) : checks_(checks), timeout_(timeout) {}
    asio::awaitable<std::vector<KafkaError>> TakePart(TransactionalProducer producer,
                                                      std::vector<TopicPartition> partitions, bool add) override;

   private:
    TransactionChecks& checks_;
    const std::chrono::milliseconds timeout_;
  };

  // `delayed` outlives this. `ask` must not wait; empty: the embedder has no transactions.
  TransactionChecks(size_t shard, DelayedOperations& delayed, Ask ask)
      : delayed_(delayed), ask_(std::move(ask)), last_id_(shard) {}

  static size_t ShardOf(uint64_t id) { return id % kLeaderThreadsMax; }
  bool are_possible() const { return ask_ != nullptr; }
  void Answer(uint64_t id, KafkaError error);  // ignores a check that is not open

 private:
  struct OpenCheck {
    DelayedOperation answered{[](const PartitionChange&) { return false; }};
    KafkaError error = KafkaError::kCoordinatorNotAvailable;  // without an answer; producers then try again
  };

  DelayedOperations& delayed_;
  const Ask ask_;
  uint64_t last_id_;
  absl::flat_hash_map<uint64_t, OpenCheck*> open_;  // each lives in TakePart
};

}  // namespace slipstream
