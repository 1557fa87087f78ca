#include "log/base/nearest.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>

#include <algorithm>
#include <numeric>
#include <utility>

namespace slipstream {
namespace {

constexpr size_t kWordBytesMax = 256;     // a longer word is no typing error, and the search takes quadratic time
constexpr size_t kBeginningBytesMin = 4;  // a shorter beginning has too many matches

// Returns the only known word with this beginning; empty: there are none or several.
std::string OnlyOneThatBeginsWith(absl::string_view beginning, const std::vector<std::string>& known) {
  const auto begins = [&](const std::string& word) { return absl::StartsWithIgnoreCase(word, beginning); };
  const auto first = std::ranges::find_if(known, begins);
  if (first == known.end() || std::find_if(first + 1, known.end(), begins) != known.end()) return "";
  return *first;
}

}  // namespace

size_t EditDistance(absl::string_view from, absl::string_view to) {
  std::vector<size_t> before_last(to.size() + 1), last(to.size() + 1), row(to.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 1; i <= from.size(); ++i) {
    before_last.swap(last);
    last.swap(row);
    row[0] = i;
    for (size_t j = 1; j <= to.size(); ++j) {
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1)});
      if (i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1])
        row[j] = std::min(row[j], before_last[j - 2] + 1);
    }
  }
  return row.back();
}

std::string NearestWord(absl::string_view word, const std::vector<std::string>& known) {
  if (word.empty() || word.size() > kWordBytesMax) return "";
  const std::string lower = absl::AsciiStrToLower(word);
  std::string nearest;
  size_t fewest = std::max<size_t>(1, word.size() / 4) + 1;
  for (const std::string& candidate : known) {
    if (candidate.size() > kWordBytesMax) continue;
    const size_t distance = EditDistance(lower, absl::AsciiStrToLower(candidate));
    if (distance >= std::min(fewest, candidate.size())) continue;
    fewest = distance;
    nearest = candidate;
  }
  return nearest.empty() && word.size() >= kBeginningBytesMin ? OnlyOneThatBeginsWith(word, known) : nearest;
}

}  // namespace slipstream
