// What the program's exit status means to a script.
#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include "log/base/status.h"

namespace slipstream {

enum class ExitCode : int {
  kDone = 0,
  kRuntime = 1,         // failed while running: disk full, the cluster went away, a partition cannot be copied
  kUsage = 2,           // wrong flag, property or config
  kCannotStart = 3,     // no broker responds, log dir unreadable or in use
  kDivergence = 4,      // verify found a difference, or an audit cannot prove the copy
  kGap = 5,             // records were deleted at the source before they were copied
  kAuthentication = 6,  // a broker or we refuse the other's certificate, user or password
};

// Returns the exit code that WithExitCode has attached to the error; without one kRuntime, or kAuthentication for
// kUnauthenticated.
ExitCode ExitCodeOf(const absl::Status& status);
absl::Status WithExitCode(absl::Status status, ExitCode code);  // OK stays OK
template <typename T>
absl::StatusOr<T> WithExitCode(absl::StatusOr<T> result, ExitCode code) {
  if (result.ok()) return result;
  return WithExitCode(result.status(), code);
}

// Returns kInvalidArgument with ExitCode::kUsage.
absl::Status UsageError(absl::string_view message);

// Puts the name of a flag in front of an error about its value, and attaches ExitCode::kUsage.
template <typename T>
absl::StatusOr<T> BlameFlag(absl::string_view flag, absl::StatusOr<T> parsed) {
  if (parsed.ok()) return parsed;
  return WithExitCode(Annotate(parsed.status(), flag), ExitCode::kUsage);
}

// For an error of a cluster at the start: kCannotStart, or kAuthentication.
absl::Status CannotStart(const absl::Status& why);

// Marks an error that was printed when it happened, so that only its exit code is used.
absl::Status MarkReported(absl::Status status);
bool WasReported(const absl::Status& status);

}  // namespace slipstream
