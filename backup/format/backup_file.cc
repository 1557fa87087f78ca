#include "backup/format/backup_file.h"

#include <absl/algorithm/container.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <vector>

#include "backup/catalog_entry.h"
#include "backup/format/json_forms.h"
#include "backup/object_names.h"
#include "log/status.h"

namespace slipstream {

absl::StatusOr<std::string> ReadBackupFile(ObjectStore& store) {
  const absl::StatusOr<std::string> text = store.Read(kBackupFile);
  if (absl::IsNotFound(text.status()))
    return absl::NotFoundError(absl::StrCat(store.location(), " holds no backup: it has no ", kBackupFile,
                                            ". Name the same place as for `slipstream backup --to`"));
  if (!text.ok()) return text.status();
  try {
    const nlohmann::json json = nlohmann::json::parse(*text);
    if (json.at("format") == kBackupFormat) return json.at("cluster_id").get<std::string>();
    return absl::FailedPreconditionError(
        absl::StrCat(store.location(), " has format ", JsonText(json["format"]), ", which needs a newer slipstream"));
  } catch (const std::exception& error) {
    return absl::DataLossError(
        absl::StrCat(store.location(), "/", kBackupFile, " is damaged, or is another program's: ", error.what()));
  }
}

absl::Status CreateBackupFile(ObjectStore& store, const std::string& cluster_id) {
  return CreateCatalogObject(store, kBackupFile,
                             JsonText({{"format", kBackupFormat}, {"cluster_id", cluster_id}}, 1) + "\n");
}

absl::Status CheckPlaceOfNewBackup(ObjectStore& store) {
  const auto refuse = [&store](const auto&... why) {
    return absl::FailedPreconditionError(absl::StrCat(store.location(), why...));
  };
  if (store.Read("meta.properties").ok()) return refuse(" is a log dir; a backup needs a directory of its own");
  for (const auto& [location, text] : store.ReadAbove(kBackupFile)) {
    const nlohmann::json json = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
    if (json.is_object() && json.contains("format") && json.contains("cluster_id"))
      return refuse(" lies within the backup ", location, "; choose a --to beside that one");
  }
  for (const char* folder : {kDataFolder, kLogFolder, kStateFolder, kHorizonFolder, kPrunedFolder, kProbeFolder}) {
    SLIP_ASSIGN_OR_RETURN(const std::vector<StoredObject> objects, store.List(folder, ""));
    // Data objects of our form count too. They are what is left of a backup without its catalog, and a prune would
    // delete them.
    for (const StoredObject& object : objects)
      if (!absl::c_linear_search(kProbeObjects, object.name))
        return refuse(" already has ", absl::Utf8SafeCHexEscape(object.name), ", and a new backup needs ", folder,
                      " for itself; choose another --to, such as an empty folder in it");
  }
  return absl::OkStatus();
}

}  // namespace slipstream
