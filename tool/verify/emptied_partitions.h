// Judges partitions of which `verify` could compare no record, because B has deleted all that it had.
#pragma once

#include <string>
#include <vector>

#include "mirror/topic_renaming.h"
#include "tool/verify/verified_sides.h"
#include "tool/verify/verify_report.h"

namespace slipstream {

// Adds a difference for each such partition of `report`, unless A's records are past B's retention, or
// --excuse names it. No retention excuses the records of a backup. Blocks.
void JudgeEmptiedPartitions(const VerifyOrder& order, VerifyReport& report);

}  // namespace slipstream
