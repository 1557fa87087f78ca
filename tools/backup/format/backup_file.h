// The object backup.json, which says that a place holds a backup, and of which cluster. All calls block.
#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "tools/backup/store/object_store.h"

namespace slipstream {

inline constexpr int kEncryptedBackupFormat = 2;

struct BackupFile {
  std::string cluster_id;
  std::string key_check = {};  // of the master key; "": the backup is not encrypted
};
// `text`: what reading the object has returned. kNotFound: the place has no such object. kDataLoss: it is damaged, or
// another program's. kFailedPrecondition: a newer release wrote it.
absl::StatusOr<BackupFile> ParseBackupFile(const std::string& location, const absl::StatusOr<std::string>& text);
std::string TextOfBackupFile(const BackupFile& file);

// Returns the id of the cluster. Errors as above; kUnauthenticated: the backup is encrypted, and `store` has no key.
absl::StatusOr<std::string> ReadBackupFile(ObjectStore& store);
// kAlreadyExists: another writer was faster.
absl::Status CreateBackupFile(ObjectStore& store, const std::string& cluster_id);

// For a place without backup.json whose catalog cannot be read. kUnauthenticated: it has keys, and `store` has none.
absl::Status CheckThatNoKeyIsNeeded(ObjectStore& store);

// Checks that a new backup shares its folders with nobody. kFailedPrecondition: the place is a log dir, lies within
// another backup, or has objects in those folders.
absl::Status CheckPlaceOfNewBackup(ObjectStore& store);

}  // namespace slipstream
