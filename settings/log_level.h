// The setting log.level, of the program and of the library.
#pragma once

#include <string>

#include "settings/properties.h"

namespace slipstream {

inline constexpr char kLogLevel[] = "log.level";
inline constexpr char kLogLevelHelp[] =
    "debug: also print connections, logins, metadata, leaders, truncations, retries and decisions on stderr";

Setting& AddLogLevelProperty(PropertyTable& table, std::string& level);

// With "debug", the whole process writes its debug lines to stderr from now on. The program prints them itself.
void ApplyLogLevelOfLibrary(const std::string& level);

}  // namespace slipstream
