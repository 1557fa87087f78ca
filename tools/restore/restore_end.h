// The errors that a restore ends with.
#pragma once

#include <absl/strings/string_view.h>

#include "audit/audit_report.h"
#include "tools/common/warning_sink.h"
#include "tools/restore/cluster/cluster_restore.h"

namespace slipstream {

// OK: no partition has failed. The error has its exit code, and `way_out` if no run can resume one of them.
absl::Status FailureOfPartitions(const ClusterRestoreTotals& totals, absl::string_view way_out);

// Reports the audit's warnings, and returns its error.
absl::Status ConcludeRestore(const AuditReport& report, const WarningSink& warn);

}  // namespace slipstream
