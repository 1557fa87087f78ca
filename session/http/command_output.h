// Runs a command that a user's file names, such as AWS's credential_process.
#pragma once

#include <absl/status/statusor.h>

#include <atomic>
#include <chrono>
#include <string>

namespace slipstream {

// Runs it with the shell, and blocks until it has closed its output. It shares only stderr with this process. It is
// killed after `timeout`, or once `stop` is true. An error continues "COMMAND ": kUnavailable, a later try may work;
// kUnauthenticated, it ends with an exit code other than 0.
absl::StatusOr<std::string> OutputOfCommand(const std::string& command, std::chrono::milliseconds timeout,
                                            const std::atomic<bool>& stop);

}  // namespace slipstream
