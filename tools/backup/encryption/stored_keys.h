// The objects in keys/. Each holds the master key of a backup, sealed with the key of one user. All calls block.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "session/security/secret.h"
#include "tools/backup/store/object_store.h"

namespace slipstream {

struct StoredKey {
  std::string id;         // its name in keys/, and the checksum of `text`
  std::string text;       // the content of the object, which says the following
  std::string key_check;  // of its master key
  Timestamp time;         // when it was added
  uint64_t scrypt_n = 0;
  std::string salt, sealed_master;
};

struct StoredKeys {
  std::vector<StoredKey> whole;      // also those of a first run that has not got to begin the backup
  std::vector<std::string> damaged;  // their ids
  absl::Status archived;             // the error of one of these, if a retrieval would repair it
  // The other damaged ones, each with the id of its whole copy. A copy is the text with one more line break.
  std::map<std::string, std::string> repaired;
  std::vector<StoredKey> removed;  // whole, but beside a note of removal. Only KeyRing can tell, and moves them here
  std::vector<std::string> ids;    // of all four kinds, sorted
};
// Reads the keys a second time if it finds damage.
absl::StatusOr<StoredKeys> ReadStoredKeys(ObjectStore& store);

// Returns the first 16 hex digits of the SHA-256.
std::string IdOfStoredKey(absl::string_view text);

absl::StatusOr<Secret> MakeMasterKey();
// Returns a value that tells master keys apart, and gives none away.
absl::StatusOr<std::string> CheckOfMasterKey(const Secret& master);

// These two take 32 MiB, and about a tenth of a second.
absl::StatusOr<StoredKey> WrapMasterKey(const Secret& master, const Secret& user_key, Timestamp now);
// Returns nullopt if this is the key of another user.
absl::StatusOr<std::optional<Secret>> UnwrapMasterKey(const StoredKey& key, const Secret& user_key);

}  // namespace slipstream
