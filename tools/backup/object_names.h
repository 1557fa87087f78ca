// The names of the objects of a backup. An object with any other name belongs to somebody else.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/backup/store/object_store.h"

namespace slipstream {

inline constexpr char kBackupFile[] = "backup.json";
inline constexpr char kLogFolder[] = "log/", kStateFolder[] = "state/", kHorizonFolder[] = "horizon/",
                      kPrunedFolder[] = "pruned/", kDataFolder[] = "data/", kKeysFolder[] = "keys/",
                      kDamagedFolder[] = "damaged/";
inline constexpr size_t kKeyIdDigits = 16;

// Returns a name such as "log/00000000000000004711".
std::string NumberedName(absl::string_view folder, int64_t number);
// Returns the numbers of such objects, rising. Only those above `after`.
absl::StatusOr<std::vector<int64_t>> ListNumbers(ObjectStore& store, const std::string& folder, int64_t after = 0);

// Returns the ids of objects such as "keys/5f3a9c2107b4e6d8".
absl::StatusOr<std::vector<std::string>> ListKeyIds(ObjectStore& store);

// Returns BackupWriter::id, such as "4711-5f3a9c21".
std::string WriterId(int64_t first_entry, uint32_t random);
// Returns a name such as "data/4711-5f3a9c21/00000123".
std::string DataObjectName(absl::string_view writer_id, uint64_t number);
// Returns the first entry of the writer of such an object. nullopt: the name has not exactly this form.
std::optional<int64_t> FirstEntryOfWriter(absl::string_view name);

}  // namespace slipstream
