// Reads what the source's coordinators knew at a restore point, from the backup of Kafka's internal topics. Blocks.
#pragma once

#include <absl/status/statusor.h>

#include "tools/backup/read/transaction_ledger.h"
#include "tools/backup/restore_plan.h"

namespace slipstream {

// The ledger is empty if the restore point has no __transaction_state.
absl::StatusOr<TransactionLedger> ReadLedger(ObjectStore& store, const RestorePlan& plan);

// Returns the committed offsets of all groups. Those that a transaction commits count as its records do.
absl::StatusOr<OffsetsByGroup> ReadGroups(ObjectStore& store, const RestorePlan& plan, const TransactionLedger& ledger);

}  // namespace slipstream
