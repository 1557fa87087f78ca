#include "tools/kraft/disks/replaced_disk.h"

#include <absl/algorithm/container.h>

#include <algorithm>
#include <string>

namespace slipstream {

bool HasReplacedDisk(FileIo& io, const std::vector<std::filesystem::path>& log_dirs) {
  const auto is_of_format = [](const std::string& name) {
    return name == "meta.properties" || name == "bootstrap.checkpoint";
  };
  bool found = false;
  for (const std::filesystem::path& log_dir : log_dirs) {
    const absl::StatusOr<std::vector<std::string>> files = io.List(log_dir, /*directories=*/false);
    if (!files.ok() || !absl::c_linear_search(*files, "meta.properties")) return false;
    // A broker that has used the log dir has left its lock file or its checkpoints.
    found = found || std::ranges::all_of(*files, is_of_format);
  }
  return found;
}

}  // namespace slipstream
