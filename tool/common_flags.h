// The flags that subcommands have in common, and how each subcommand takes those that it does not define itself.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <CLI/App.hpp>

#include <string>
#include <vector>

namespace slipstream {

// Returns the words with each common flag replaced by the subcommand's own: "mirror -b H" becomes "mirror --source H".
// kInvalidArgument: the subcommand does not take a common flag; the message says what to use instead.
absl::StatusOr<std::vector<std::string>> TranslateCommonFlags(const CLI::App& app,
                                                              const std::vector<std::string>& words);

// Returns the common flags that stand for a flag of the subcommand. `path`: "mirror translate".
std::vector<std::string> CommonFlagsFor(const CLI::App& command, absl::string_view path, const std::string& own);

}  // namespace slipstream
