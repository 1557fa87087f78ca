// Explains in one sentence what is wrong with a command line.
#pragma once

#include <CLI/App.hpp>

#include <string>
#include <vector>

namespace slipstream {

// Returns true if the first word is neither a flag nor a subcommand.
bool SubcommandIsUnknown(const CLI::App& app, const std::vector<std::string>& words);
// Explains `error`, which `app` threw for the command line `words` (without the program's name).
std::string ExplainUsageError(const CLI::App& app, const CLI::ParseError& error, const std::vector<std::string>& words);

}  // namespace slipstream
