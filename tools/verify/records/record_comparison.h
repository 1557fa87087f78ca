// Compares the records of two clusters, wherever they lie: what a mirror keeps, and no more.
#pragma once

#include <absl/status/status.h>

#include "tools/verify/verify_report.h"
#include "tools/verify/verify_request.h"

namespace slipstream {

// Compares all wanted topics of A with B's. The report gets the first difference of each partition, and what B lacks.
// Topics that A lacks are no difference, because the target of a mirror may have its own. But one that A forbids fails,
// if it was copied or is named. KeyComparison has the compacted topics, OrderedComparison the others.
absl::Status CompareRecords(const VerifyRequest& request, VerifyReport& report);

}  // namespace slipstream
