// `slipstream doctor`: checks what a copy needs, before it runs or when it does not.
#pragma once

#include <absl/status/status.h>

#include <CLI/App.hpp>

#include "tool/follow/follow.h"

namespace slipstream {

// Adds those flags of `follow` that say what to check.
void AddDoctorFlags(CLI::App& command, FollowOptions& options);
// Prints a line for each check. The error has the exit code of the first check that has failed, and is told already.
absl::Status RunDoctor(const FollowOptions& options);

}  // namespace slipstream
