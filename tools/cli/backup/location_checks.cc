#include "tools/cli/backup/location_checks.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <filesystem>

#include "log/io/file_io.h"
#include "settings/paths.h"
#include "tools/backup/object_names.h"

namespace slipstream {
namespace {

std::string WarnOfBucketPrefix(const std::string& location) {
  for (const char* text : {"$", " #", "\"", "'", ","})
    if (absl::StrContains(location, text))
      return absl::StrCat("the prefix of the backup has '", text,
                          "' in its name: variables, comments, quotes and lists have no meaning there");
  return "";
}

absl::StatusOr<std::string> CheckBackupDirectory(const BackupSettings& settings, BackupUse use) {
  FileIo& io = SystemFileIo();
  const std::string& location = settings.location;
  const bool begins = use == BackupUse::kWrite && !io.Exists(std::filesystem::path(location) / kBackupFile);
  if (const std::string mistake = begins ? MistakeInNewDirectory(io, location) : ""; !mistake.empty())
    return absl::InvalidArgumentError(
        absl::StrCat("'", location, "' does not exist, and ", mistake,
                     "; write s3://BUCKET/PREFIX, or create it first if you mean a local directory"));
  const std::string first_part = location.substr(0, location.find('/'));
  const bool looks_like_bucket = !first_part.empty() && first_part != "." && first_part != "..";
  const std::string is_local = absl::StrCat("'", location, "' is a directory on this machine");
  if (settings.for_bucket.empty()) {
    if (!begins || !looks_like_bucket || io.Exists(first_part)) return "";
    return absl::StrCat(is_local, ", below the working directory; a bucket is written s3://", location);
  }
  const std::string text = absl::StrCat(is_local, ", but ", settings.for_bucket,
                                        " is for a bucket; write s3://BUCKET/PREFIX, or leave that out");
  if ((looks_like_bucket || settings.endpoint_is_for_location) && (begins || use == BackupUse::kPrune))
    return absl::InvalidArgumentError(text);
  if (use == BackupUse::kWrite && (!settings.s3.encryption.empty() || !settings.s3.storage_class.empty()))
    return absl::StrCat(location, " is a directory, so it ", settings.key_file.empty() ? "is not encrypted and " : "",
                        "has no storage class");
  return text;
}

}  // namespace

absl::StatusOr<std::string> CheckLocation(const BackupSettings& settings, BackupUse use) {
  const std::string& location = settings.location;
  if (absl::StartsWith(location, "s3://")) return use == BackupUse::kWrite ? WarnOfBucketPrefix(location) : "";
  // OpenObjectStore refuses these, and does not quote them: they may have keys in them.
  if (absl::StrContains(location, "://") || absl::StartsWithIgnoreCase(location, "s3:")) return "";
  return CheckBackupDirectory(settings, use);
}

}  // namespace slipstream
