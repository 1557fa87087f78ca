// Recognises our words in the spellings that users write, and finds the setting or flag for "did you mean".
#pragma once

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/string_view.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "log/base/nearest.h"

namespace slipstream {

// Ignores case, and accepts "_" or nothing for "-": "Caught_up" is "caught-up".
inline bool IsWord(absl::string_view text, absl::string_view word) {
  const auto plain = [](absl::string_view written) {
    std::string letters = absl::AsciiStrToLower(written);
    std::erase_if(letters, [](char c) { return c == '-' || c == '_'; });
    return letters;
  };
  return plain(text) == plain(word);
}

// Returns the known name that was probably meant; empty: none. It never returns the opposite of `written`, although
// "include" is only two letters from "exclude".
inline std::string MeantName(absl::string_view written, std::vector<std::string> known) {
  for (const char* selects : {"includ", "whitelist", "allowlist"}) {
    if (!absl::StrContains(written, selects)) continue;
    const bool is_flag = absl::StartsWith(written, "-"), is_of_groups = absl::StrContains(written, "group");
    if (!is_flag && !is_of_groups && !absl::StrContains(written, "topic") && absl::StrContains(written, '.')) return "";
    const std::string noun = is_of_groups ? "group" : "topic", selection = is_flag ? "--" + noun : noun + "s";
    return std::ranges::count(known, selection) > 0 && !absl::StrContains(written, "internal") ? selection : "";
  }
  for (const auto& opposites : {std::pair(".min", ".max"), std::pair(".max", ".min")})
    if (absl::StrContains(written, opposites.first))
      std::erase_if(known, [&](const std::string& name) { return absl::StrContains(name, opposites.second); });
  return NearestWord(written, known);
}

}  // namespace slipstream
