// The generated part of docs/reference/settings.md.
#pragma once

#include <string>

namespace slipstream {

// Returns every setting as Markdown: name, default, accepted values and meaning.
std::string SettingsPage();

}  // namespace slipstream
