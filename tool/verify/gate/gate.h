// The audits of `verify`: --complete, the gate before a cut-over, and --group without it.
#pragma once

#include <absl/status/status.h>

#include <functional>

#include "tool/verify/gate/gate_facts.h"
#include "tool/verify/verify_report.h"

namespace slipstream {

// Prints the audit, and returns an error with ExitCode::kDivergence unless all is proven or excused. With --records it
// calls `compare` after the audit, so that the comparison covers all records that the audit has seen. Blocks.
absl::Status RunGate(const VerifyOrder& order, const std::function<absl::Status(VerifyReport&)>& compare);

// Prints the verdicts of the groups that --group selects. Those that are behind or ahead are only named, unless
// --max-lag is exceeded. Blocks.
absl::Status VerifyGroups(const VerifyOrder& order);

}  // namespace slipstream
