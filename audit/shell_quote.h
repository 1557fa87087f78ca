// Quotes names for the commands that messages print.
#pragma once

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/string_view.h>

#include <algorithm>
#include <string>

namespace slipstream {

// team's -> 'team'\''s'
inline std::string InShellQuotes(absl::string_view text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

// Adds the quotes only if a shell needs them.
inline std::string QuoteForShell(absl::string_view text) {
  const auto is_plain = [](char c) { return absl::ascii_isalnum(c) || absl::StrContains("+,-./:=@_", c); };
  return !text.empty() && std::ranges::all_of(text, is_plain) ? std::string(text) : InShellQuotes(text);
}

}  // namespace slipstream
