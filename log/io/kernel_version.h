// The version of Linux, for behaviour that no system call can test for.
#pragma once

#include <absl/strings/string_view.h>

#include <string>
#include <utility>

namespace slipstream {

// Returns the release as uname does, such as "6.1.0-18-amd64".
std::string KernelRelease();
// Compares with a version such as {5, 8}. Returns false for a release that cannot be parsed.
bool IsKernelOlder(absl::string_view release, std::pair<int, int> version);

}  // namespace slipstream
