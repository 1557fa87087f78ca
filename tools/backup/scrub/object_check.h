// Reads one data object, and compares all its bytes with what the catalog says about them.
#pragma once

#include <absl/status/statusor.h>

#include <optional>

#include "tools/backup/catalog_entry.h"
#include "tools/backup/store/object_store.h"

namespace slipstream {

// Returns nullopt for an object that is whole. Damage counts only if a second download has it too. Blocks. Errors are
// those of the store.
absl::StatusOr<std::optional<DamagedObject>> CheckDataBytes(ObjectStore& store, const DataObject& object);

}  // namespace slipstream
