// A number with its noun.
#pragma once

#include <absl/strings/str_cat.h>

#include <string>

namespace slipstream {

// Returns "1 topic" or "2 topics".
std::string CountedNoun(auto count, absl::string_view noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

}  // namespace slipstream
