// Control records: records that a broker writes itself, such as the end of a transaction (LOG-15..LOG-18).
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <optional>

#include "log/base/bytes.h"
#include "log/record/record_batch.h"

namespace slipstream {

enum class ControlType : int16_t {
  kAbort = 0,
  kCommit = 1,
  kLeaderChange = 2,
  kSnapshotHeader = 3,
  kSnapshotFooter = 4,
  kKraftVersion = 5,
  kKraftVoters = 6,
  kUnknown = -1,  // from a newer Kafka: skip it
};

// Returns Kafka's name of the type, such as "COMMIT".
absl::string_view ControlTypeName(ControlType type);

// Reads the type from a control record's key. A newer version is read as version 0. kDataLoss: the key is truncated, or
// its version is negative.
absl::StatusOr<ControlType> ParseControlType(ByteSpan key);

// Reads the coordinator epoch from the value of an ABORT or COMMIT, by the same rules.
absl::StatusOr<int32_t> ParseCoordinatorEpoch(ByteSpan value);

// The end of a transaction, which its coordinator lets the leader write.
struct TransactionMarker {
  ControlType type = ControlType::kAbort;  // or kCommit
  int32_t coordinator_epoch = -1;
};

// Reads the marker in a control batch. nullopt: the batch ends no transaction, or compaction has emptied it. kDataLoss:
// its record cannot be read. REQUIRES: batch.is_control().
absl::StatusOr<std::optional<TransactionMarker>> ReadTransactionMarker(const RecordBatchView& batch);

}  // namespace slipstream
