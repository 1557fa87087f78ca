// Decides whether the records that SearchForCopy has found at the target are those that an append is about to write.
#pragma once

#include <absl/status/status.h>

#include <vector>

#include "backup/read/transaction_ledger.h"
#include "backup/restore_plan.h"
#include "mirror/restore/append_count.h"
#include "mirror/restore/restore_target.h"

namespace slipstream {

// kFailedPrecondition: a found record has the timestamp, key, value and headers of one that its partition's checkpoint
// has chosen. Downloads the chosen records of the partitions with a finding. Blocks.
absl::Status RefuseFoundCopies(ObjectStore& store, const RestorePlan& plan, const TransactionLedger& ledger,
                               const RestoreTarget::Checkpoints& checkpoints, const std::vector<CopySearch>& searches);

}  // namespace slipstream
