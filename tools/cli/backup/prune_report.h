// What a prune says, whether `backup prune` or the backup itself runs it.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tools/backup/prune.h"

namespace slipstream {

// Returns a line each for what was taken back, deleted and marked; none if nothing was.
std::vector<std::string> DescribePrune(const PruneResult& pruned, bool dry_run);
// Returns the fields of docs/reference/json.md.
nlohmann::json PruneToJson(const PruneResult& pruned, const char* type, bool dry_run);
// Prints a warning if more than half of the restore points are marked.
void WarnOfHeldRestorePoints(const PruneResult& pruned);

}  // namespace slipstream
