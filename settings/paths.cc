#include "settings/paths.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "log/base/split_list.h"
#include "log/io/file_io.h"
#include "settings/printable.h"

namespace slipstream {
namespace {

// Returns why the name of a new directory must be a mistake; empty: it looks right.
std::string MistakeIn(absl::string_view path) {
  const auto has = [&](absl::string_view part) { return absl::StrContains(path, part); };
  constexpr absl::string_view kQuotes = "\"'";
  if (absl::StrContains(kQuotes, path.front()) || absl::StrContains(kQuotes, path.back()))
    return "quotes would be part of its name";
  if (absl::StartsWith(path, "~")) return "only '~/' stands for a home directory";
  if (has("$")) return "variables are not replaced here";
  if (has("\\")) return "a backslash would be part of its name";
  if (has(" #")) return "a comment needs a line of its own";
  if (has("://") || absl::StartsWith(path, "file:")) return "a URL is not a path";
  if (has(":/") || has(";/") || has(" /")) return "several paths are separated by commas";
  if (Printable(path) != path) return "its name would not be UTF-8";
  return "";
}

// Both end in "/".
bool LiesIn(const std::filesystem::path& outer, const std::filesystem::path& inner) {
  return absl::StartsWith(inner.native(), outer.native());
}

}  // namespace

std::string ExpandHome(absl::string_view path) {
  const char* const home = std::getenv("HOME");  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
  if (home == nullptr || (path != "~" && !absl::StartsWith(path, "~/"))) return std::string(path);
  return absl::StrCat(home, path.substr(1));
}

std::vector<std::string> SplitPaths(FileIo& io, absl::string_view text) {
  if (std::string whole = ExpandHome(text); io.Exists(whole)) return {std::move(whole)};
  std::vector<std::string> paths;
  for (const std::string& part : SplitList(text)) paths.push_back(ExpandHome(part));
  return paths;
}

std::string MistakeInNewDirectory(FileIo& io, const std::string& path) {
  if (path.empty() || io.Exists(path)) return "";
  const absl::string_view first_part = absl::string_view(path).substr(0, path.find('/'));
  // As rclone, scp and Windows write places on other machines: "remote:bucket", "host:/path", "//host/share".
  if ((absl::StrContains(first_part, ':') && !io.Exists(std::string(first_part))) ||
      (absl::StartsWith(path, "//") && !io.Exists(path.substr(0, path.find('/', 2)))))
    return "it would be a directory on this machine";
  if (absl::StrContains(path, ",/") || absl::StrContains(path, ":/") || absl::StrContains(path, ";/") ||
      absl::StrContains(path, " /"))
    return "only one directory can be named here";
  return MistakeIn(path);
}

std::string WarnOfNewDirectory(absl::string_view path) {
  const std::string mistake = MistakeInNewDirectory(SystemFileIo(), ExpandHome(path));
  return mistake.empty() ? "" : absl::StrCat("does not exist, and ", mistake, "; it is created with exactly this name");
}

absl::Status CheckLogDirs(FileIo& io, const std::vector<std::string>& paths) {
  std::vector<std::filesystem::path> known;
  for (const std::string& path : paths) {
    if (const std::string mistake = io.Exists(path) ? "" : MistakeIn(path); !mistake.empty())
      return absl::InvalidArgumentError(absl::StrCat("'", path, "' does not exist, and ", mistake,
                                                     "; if the path is correct, create the directory first"));
    std::error_code unreadable;  // ignored: opening the directory gives a better error
    std::filesystem::path whole = std::filesystem::weakly_canonical(path, unreadable) / "";
    if (unreadable) continue;
    for (const std::filesystem::path& other : known) {
      if (whole == other) return absl::InvalidArgumentError(absl::StrCat("'", path, "' is named twice"));
      if (LiesIn(whole, other) || LiesIn(other, whole))
        return absl::InvalidArgumentError(absl::StrCat("'", path, "' and '", other.parent_path().native(),
                                                       "' are nested; a log dir must not be inside another log dir"));
    }
    known.push_back(std::move(whole));
  }
  return absl::OkStatus();
}

}  // namespace slipstream
