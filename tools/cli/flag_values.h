// Keeps the values of flags from being read as something else than their writer meant. A PropertyTable does that for
// the flags that stand for a setting.
#pragma once

#include <CLI/App.hpp>

#include <string>
#include <vector>

namespace slipstream {

// Makes the flags of all subcommands read "010" as ten, and add a line to `warnings` for a value with a second meaning.
// REQUIRES: `app` has all its flags. `warnings` outlives its parsing.
void WatchFlagValues(CLI::App& app, std::vector<std::string>& warnings);

}  // namespace slipstream
