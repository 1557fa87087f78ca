// Reads a list as Kafka's settings have it.
#pragma once

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <string>
#include <vector>

namespace slipstream {

// Returns the items between the commas, without blanks around them: " a, b,," has "a" and "b".
inline std::vector<std::string> SplitList(absl::string_view list) {
  std::vector<std::string> items = absl::StrSplit(list, ',', absl::SkipWhitespace());
  for (std::string& item : items) absl::StripAsciiWhitespace(&item);
  return items;
}

}  // namespace slipstream
