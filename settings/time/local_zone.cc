#include "settings/time/local_zone.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "settings/printable.h"

namespace slipstream {
namespace {

constexpr char kZoneFile[] = "/etc/localtime";
// These need no zone files, which many containers lack.
constexpr std::array<absl::string_view, 9> kNamesOfUtc = {"",        "UTC", "UTC0", "UTC+0",  "UTC-0",
                                                          "Etc/UTC", "GMT", "GMT0", "Etc/GMT"};

}  // namespace

absl::StatusOr<absl::TimeZone> FindLocalZone() {
  const char* const variable = std::getenv("TZ");  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
  std::string name(absl::StripPrefix(variable == nullptr ? kZoneFile : variable, ":"));
  if (name == "localtime") name = kZoneFile;
  absl::TimeZone zone;
  if (absl::c_linear_search(kNamesOfUtc, name)) return absl::UTCTimeZone();
  if (absl::LoadTimeZone(name, &zone)) return zone;
  if (name != kZoneFile)
    return absl::InvalidArgumentError(
        absl::StrCat("TZ is '", Printable(name), "', and this machine has no time zone file of that name"));
  std::error_code error;
  const std::filesystem::path link = std::filesystem::read_symlink(kZoneFile, error);
  if (error == std::errc::no_such_file_or_directory || link.filename() == "UTC") return absl::UTCTimeZone();
  return absl::InvalidArgumentError(absl::StrCat("the time zone in ", kZoneFile, " cannot be read"));
}

}  // namespace slipstream
