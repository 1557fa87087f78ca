// Finds out which data objects and states the restore points from one state on need.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <vector>

#include "tools/backup/catalog.h"

namespace slipstream {

struct ObjectNeeds {
  std::vector<StoredObject> needed, unneeded;  // data objects that the catalog names
  std::vector<int64_t> unneeded_states;
  // Not OK: a state that these restore points need is missing or damaged. Its entries say the same, so they must stay.
  absl::Status lost_state;
};
// Returns what the restore point of state `horizon` and all later ones need. 0: all restore points. Blocks. kDataLoss:
// the catalog has lost entries that these restore points need.
absl::StatusOr<ObjectNeeds> FindNeeds(const Catalog& catalog, int64_t horizon);

}  // namespace slipstream
