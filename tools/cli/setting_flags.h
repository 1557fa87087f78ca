// Makes the flags of a command from the declarations of its settings.
#pragma once

#include <CLI/App.hpp>

#include <string>
#include <vector>

#include "settings/properties.h"

namespace slipstream {

// Adds the flag of each setting that has one, or only those in `only`. PropertyTable::ApplyGivenFlags reads their
// values later. REQUIRES: `given` outlives the parsing.
void AddSettingFlags(CLI::App& command, const PropertyTable& table, GivenFlags& given,
                     const std::vector<std::string>& only = {});

// Adds a flag or an argument with one value. The first of `names`, which are separated by commas, is its key.
CLI::Option* AddGivenFlag(CLI::App& command, const std::string& names, const std::string& help, GivenFlags& given);

// Adds --property, and --config for a file of such lines.
void AddPropertyAndConfigFlags(CLI::App& command, std::vector<std::string>& properties, std::string& config,
                               const std::string& config_help);

}  // namespace slipstream
