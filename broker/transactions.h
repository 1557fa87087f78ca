// Lets producers write transactions to partitions that this broker leads. A transaction's coordinator must know each of
// its partitions before the first records are appended: it ends the transaction only in those (KIP-890).
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "log/base/asio.h"
#include "log/base/clock.h"
#include "log/base/topic_partition.h"
#include "log/producer_state.h"
#include "log/record/record_batch.h"
#include "session/wire/kafka_error.h"

namespace slipstream {

struct TransactionalProducer {
  std::string transactional_id;
  int64_t id = -1;
  int16_t epoch = -1;
};

// The way to the coordinators of transactions, which are other brokers.
class TransactionCoordinators {
 public:
  virtual ~TransactionCoordinators() = default;
  // Returns a code for each partition; kNone: it is part of the producer's transaction. `add`: adds missing partitions.
  // Otherwise only verifies them, since older clients send AddPartitionsToTxn themselves.
  virtual asio::awaitable<std::vector<KafkaError>> TakePart(TransactionalProducer producer,
                                                            std::vector<TopicPartition> partitions, bool add) = 0;
};

// Returns true if the producer's transaction has records in the log already. `known`: nullptr if the log knows nothing
// of the producer.
bool IsInTransaction(const ProducerState* known, int16_t epoch);

// The producers that are about to write the first records of a transaction to a partition, while their coordinators
// verify it. A ticket is what Kafka calls a verification guard.
class BeginningTransactions {
 public:
  // Notes that the producer of `batch` wants to begin. Returns a ticket for MayBegin.
  uint64_t Enter(const RecordBatchView& batch, Clock::TimePoint now);
  // Returns kNone if the batch can be appended. kNotEnoughReplicas, which clients retry: the transaction ended after
  // Enter, so no marker would follow this batch. kOutOfOrderSequenceNumber: an earlier batch was refused, and the
  // client will send it again.
  KafkaError MayBegin(const RecordBatchView& batch, uint64_t ticket) const;
  // Call it once the producer's records or the end of its transaction are in the log.
  void Leave(int64_t producer_id) { producers_.erase(producer_id); }

 private:
  struct Producer {
    uint64_t ticket;
    int16_t epoch;
    int32_t lowest_sequence;
    Clock::TimePoint since;
  };

  absl::flat_hash_map<int64_t, Producer> producers_;
  uint64_t last_ticket_ = 0;
};

}  // namespace slipstream
