// Reads paths as users write them.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include <string>
#include <vector>

#include "log/io/file_io.h"

namespace slipstream {

// Replaces a leading "~" as a shell does. A shell leaves it in "--log-dir=~/copy" and in the second path of "~/a,~/b".
std::string ExpandHome(absl::string_view path);
// Splits a list of paths at its commas, as Kafka's log.dirs. A text that is an existing path stays whole.
std::vector<std::string> SplitPaths(FileIo& io, absl::string_view text);
// Returns why the name of a new directory must be a mistake, such as "variables are not replaced here". Empty: it looks
// right, or the directory exists.
std::string MistakeInNewDirectory(FileIo& io, const std::string& path);
// Says the same as the rest of a sentence that begins with the path; empty: it looks right.
std::string WarnOfNewDirectory(absl::string_view path);
// kInvalidArgument: one of these log dirs is named twice, lies inside another one, or does not exist and has a name
// that looks like a mistake, such as "$HOME/copy" or "/a:/b".
absl::Status CheckLogDirs(FileIo& io, const std::vector<std::string>& paths);

}  // namespace slipstream
