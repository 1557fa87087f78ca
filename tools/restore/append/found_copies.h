// Decides whether the records that SearchForCopy has found at the target are those that an append is about to write.
#pragma once

#include <absl/status/status.h>

#include <vector>

#include "tools/backup/read/transaction_ledger.h"
#include "tools/backup/restore_plan.h"
#include "tools/restore/cluster/append_count.h"
#include "tools/restore/cluster/restore_target.h"

namespace slipstream {

// kFailedPrecondition: a found record has the timestamp, key, value and headers of one that its partition's checkpoint
// has chosen. Downloads the chosen records of the partitions with a finding. Blocks.
absl::Status RefuseFoundCopies(ObjectStore& store, const RestorePlan& plan, const TransactionLedger& ledger,
                               const RestoreTarget::Checkpoints& checkpoints, const std::vector<CopySearch>& searches);

}  // namespace slipstream
