// Decides which trouble a partition has, and which exit code a run gets from it. All commands share these rules.
#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/status/status.h>

#include <map>

#include "tool/status/run_status.h"
#include "tool/status/trouble_kind.h"

namespace slipstream {

// Returns the trouble that holds the partition up, if any, then kMissedTombstones if its keys are in doubt.
absl::InlinedVector<TroubleKind, 2> TroublesOf(const PartitionStatus& partition);

// Returns how many partitions have each trouble.
std::map<TroubleKind, size_t> CountTroubles(const RunStatus& status);
int64_t CountKeysInDoubt(const RunStatus& status);

// Attaches the exit code of its trouble to the error that ended a run: kGap or kAuthentication. Others stay as they
// are.
absl::Status WithTroubleExitCode(const absl::Status& error);

}  // namespace slipstream
