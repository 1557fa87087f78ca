// The object backup.json, which says that a place holds a backup, and of which cluster. All calls block.
#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "backup/store/object_store.h"

namespace slipstream {

// Returns the id of the cluster. kNotFound: the place has no such object. kDataLoss: it is damaged, or another
// program's. kFailedPrecondition: a newer release wrote it.
absl::StatusOr<std::string> ReadBackupFile(ObjectStore& store);
// kAlreadyExists: another writer was faster.
absl::Status CreateBackupFile(ObjectStore& store, const std::string& cluster_id);

// Checks that a new backup shares its folders with nobody. kFailedPrecondition: the place is a log dir, lies within
// another backup, or has objects in those folders.
absl::Status CheckPlaceOfNewBackup(ObjectStore& store);

}  // namespace slipstream
