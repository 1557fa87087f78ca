// Reads the key of an encrypted backup, and keeps it out of all messages. Errors carry their exit codes.
#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "session/security/secret.h"

namespace slipstream {

// Returns the content without the line breaks at its end. `flag` has named the file.
absl::StatusOr<Secret> ReadKeyFile(const char* flag, const std::string& path);
// Reads --key-file once in the life of the process, since it may be a pipe. Any thread.
absl::StatusOr<Secret> ReadKeyFileOnce(const std::string& path);

// Returns true if the user may have written the key in place of its file's name. No output may show that text.
bool MayBeKeyItself(const std::string& path);

}  // namespace slipstream
