#include "tools/backup/object_names.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include "log/base/status.h"

namespace slipstream {

std::string NumberedName(absl::string_view folder, int64_t number) {
  return absl::StrCat(folder, absl::Dec(number, absl::kZeroPad20));
}

absl::StatusOr<std::vector<int64_t>> ListNumbers(ObjectStore& store, const std::string& folder, int64_t after) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<StoredObject> objects, store.List(folder, NumberedName(folder, after)));
  std::vector<int64_t> numbers;
  for (const StoredObject& object : objects)
    if (int64_t number = 0;
        absl::SimpleAtoi(object.name.substr(folder.size()), &number) && object.name == NumberedName(folder, number))
      numbers.push_back(number);
  return numbers;
}

absl::StatusOr<std::vector<std::string>> ListKeyIds(ObjectStore& store) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<StoredObject> objects, store.List(kKeysFolder, ""));
  std::vector<std::string> ids;
  for (const StoredObject& object : objects)
    if (const absl::string_view id = absl::StripPrefix(object.name, kKeysFolder);
        id.size() == kKeyIdDigits && id.find_first_not_of("0123456789abcdef") == absl::string_view::npos)
      ids.emplace_back(id);
  return ids;
}

std::string WriterId(int64_t first_entry, uint32_t random) {
  return absl::StrCat(first_entry, "-", absl::Hex(random, absl::kZeroPad8));
}

std::string DataObjectName(absl::string_view writer_id, uint64_t number) {
  return absl::StrCat(kDataFolder, writer_id, "/", absl::Dec(number, absl::kZeroPad8));
}

std::optional<int64_t> FirstEntryOfWriter(absl::string_view name) {
  const std::vector<absl::string_view> parts = absl::StrSplit(name, absl::ByAnyChar("/-"));
  int64_t first_entry = 0;
  uint32_t random = 0;
  uint64_t number = 0;
  if (parts.size() == 4 && absl::SimpleAtoi(parts[1], &first_entry) && first_entry > 0 &&
      absl::SimpleHexAtoi(parts[2], &random) && absl::SimpleAtoi(parts[3], &number) &&
      name == DataObjectName(WriterId(first_entry, random), number))
    return first_entry;
  return std::nullopt;
}

}  // namespace slipstream
