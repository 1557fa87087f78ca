// Finds the known word for "did you mean".
#pragma once

#include <absl/strings/string_view.h>

#include <cstddef>
#include <string>
#include <vector>

namespace slipstream {

// Returns how many letters to insert, remove, replace or swap with their neighbour to turn one word into the other.
size_t EditDistance(absl::string_view from, absl::string_view to);

// Returns the known word that the user most likely meant, ignoring case: at most a quarter of the letters are wrong
// (one in a short word), or `word` is its beginning. Empty: none is that close, and a wrong guess would mislead.
std::string NearestWord(absl::string_view word, const std::vector<std::string>& known);

}  // namespace slipstream
