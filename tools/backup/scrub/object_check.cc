#include "tools/backup/scrub/object_check.h"

#include <absl/strings/match.h>

#include <string>

#include "log/record/crc32c.h"
#include "tools/backup/store/failed_reads.h"

namespace slipstream {
namespace {

std::optional<DamagedObject> CompareWithCatalog(const DataObject& object, absl::string_view content) {
  DamagedObject damage;
  for (const StoredRange& range : object.ranges)
    if (range.position + range.size > content.size() ||
        Crc32c(AsBytes(content.substr(range.position, range.size))) != range.crc)
      damage.ranges.push_back(range.position);
  if (damage.ranges.empty() && content.size() == object.size &&
      absl::EndsWith(content, EncodeObjectIndex(object.ranges)))
    return std::nullopt;
  return damage;
}

// A bad sector, or one changed byte of an encrypted object, fails the whole read. Some ranges may still be intact.
absl::StatusOr<std::optional<DamagedObject>> CheckEachRange(ObjectStore& store, const DataObject& object,
                                                            const absl::Status& why) {
  DamagedObject damage{.has_bad_sector = IsBadSector(why)};
  for (const StoredRange& range : object.ranges) {
    std::string bytes(range.size, '\0');
    const absl::Status read = store.ReadRange(object.name, range.position, bytes);
    if (absl::IsNotFound(read)) return DamagedObject{.is_missing = true};
    if (!read.ok() && !absl::IsDataLoss(read)) return read;
    if (!read.ok() || Crc32c(AsBytes(bytes)) != range.crc) damage.ranges.push_back(range.position);
  }
  return damage;
}

}  // namespace

absl::StatusOr<std::optional<DamagedObject>> CheckDataBytes(ObjectStore& store, const DataObject& object) {
  for (bool is_second = false;; is_second = true) {
    const absl::StatusOr<std::string> content = store.Read(object.name);
    if (absl::IsNotFound(content.status())) return DamagedObject{.is_missing = true};
    if (content.ok()) {
      std::optional<DamagedObject> damage = CompareWithCatalog(object, *content);
      if (!damage || is_second) return damage;
    } else if (!absl::IsDataLoss(content.status())) {
      return content.status();
    } else if (is_second) {
      return CheckEachRange(store, object, content.status());
    }
  }
}

}  // namespace slipstream
