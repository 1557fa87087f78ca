// What a restore into a running cluster says at its end, with and without --append.
#pragma once

#include <absl/strings/string_view.h>

#include "mirror/cluster_restore.h"
#include "tool/backup/planned_restore.h"

namespace slipstream {

// OK: no partition has failed. The error has its exit code, and `way_out` if no run can resume one of them.
absl::Status FailureOfPartitions(const ClusterRestoreTotals& totals, absl::string_view way_out);

void PrintClusterRestoreEnd(const ClusterRestoreTotals& result, absl::string_view outcome, bool is_whole,
                            const PlannedRestore& planned, const RestoreFlags& flags, double seconds);

}  // namespace slipstream
