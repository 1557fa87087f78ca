// The records in which Kafka's coordinators keep committed offsets and transactions. Pure.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/description/source_description.h"
#include "log/record/record.h"

namespace slipstream {

// Of __consumer_offsets.
struct OffsetRecord {
  std::string group;
  TopicPartition partition;
  std::optional<GroupPosition> committed;  // nullopt: the offset is deleted
};
// Returns nullopt for a record about something else, such as a group's members. kDataLoss: it cannot be read.
absl::StatusOr<std::optional<OffsetRecord>> ParseOffsetRecord(const Record& record);

struct KeyAndValue {
  std::vector<std::byte> key, value;
};
// Returns a record that every Kafka since 2.1 reads.
KeyAndValue WriteOffsetRecord(const std::string& group, const TopicPartition& partition, const GroupPosition& committed,
                              Timestamp now);

enum class TransactionStatus : int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,  // this record decides the transaction; its markers follow
  kPrepareAbort = 3,
  kCompleteCommit = 4,  // all partitions have the marker
  kCompleteAbort = 5,
};

// Of __transaction_state.
struct TransactionLogRecord {
  std::string transactional_id;
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  TransactionStatus status = TransactionStatus::kEmpty;
  std::vector<TopicPartition> partitions;
  Timestamp started;
  bool has_own_epoch = false;  // each transaction of this producer has another epoch (KIP-890)
};
// Returns nullopt for a tombstone, or a record about something else. kDataLoss: it cannot be read.
absl::StatusOr<std::optional<TransactionLogRecord>> ParseTransactionRecord(const Record& record);

}  // namespace slipstream
