// Compares the batches or records of any two sides of `verify`.
#pragma once

#include <absl/status/status.h>

#include "tools/verify/verify_report.h"
#include "tools/verify/verify_request.h"

namespace slipstream {

// Compares each partition from the higher log start offset to the end, and finishes the report. Returns an error with
// ExitCode::kDivergence if there is any difference; otherwise one that names what could not be compared. Blocks.
absl::Status CompareSides(const VerifyRequest& request, VerifyReport& report);

}  // namespace slipstream
