// A host may change its working directory at any time, and logs open their files by path.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/str_cat.h>

#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

namespace slipstream {

inline absl::Status MakeLogDirsAbsolute(std::vector<std::filesystem::path>& log_dirs) {
  for (std::filesystem::path& path : log_dirs) {
    std::error_code error;
    std::filesystem::path whole = std::filesystem::absolute(path, error);
    if (error)
      return absl::InvalidArgumentError(
          absl::StrCat("log_dirs: cannot find '", path.native(), "' from the working directory: ", error.message()));
    path = std::move(whole);
  }
  return absl::OkStatus();
}

}  // namespace slipstream
