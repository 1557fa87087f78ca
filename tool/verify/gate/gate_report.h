// Prints the audit of `verify` on stdout: one screen for people, or JSON lines.
#pragma once

#include <absl/status/status.h>

#include "audit/audit_report.h"

namespace slipstream {

// Prints what is proven, and a line for each other cause with its remedy. JSON has a line for each item that is not
// proven.
void PrintAuditItems(const AuditReport& report, bool json);

// Prints the last line of --complete. `compared`: the result of --records or --max-age. Returns an error with
// ExitCode::kDivergence unless both hold.
absl::Status ConcludeGate(const AuditReport& report, const absl::Status& compared, bool json);

}  // namespace slipstream
