// Sizes and counts as text for the user.
#pragma once

#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>

#include <string>

namespace slipstream {

// Returns text such as "1.5 MB" or "812 kB": decimal units, three digits.
std::string HumanBytes(double bytes);

// Returns "1 batch" or "2 batches".
template <typename Number>
std::string Counted(Number count, absl::string_view one, absl::string_view several) {
  return absl::StrCat(count, " ", count == 1 ? one : several);
}

}  // namespace slipstream
