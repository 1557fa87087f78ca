#include "tools/mirror/settings/disjoint_topics.h"

#include <absl/strings/match.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <string>
#include <vector>

#include "fetcher/client/selection.h"

namespace slipstream {
namespace {

// How all matches of a term begin. A dot stands for any character.
struct CommonStart {
  std::string text;
  bool is_whole = false;  // the matches end there
};

// "eu-.*" -> "eu-", "logs?" -> "log".
CommonStart CommonStartOf(const SelectionTerm& term) {
  if (term.name) return {*term.name, true};
  if (absl::StrContains(term.text(), '|')) return {};

  std::string text = absl::StrReplaceAll(absl::StripPrefix(term.text(), "^"), {{"\\.", "."}});
  const size_t first_operator = text.find_first_of("\\^$?*+()[]{}");
  // The operator may make the character before it optional.
  if (first_operator != std::string::npos) text.resize(std::max<size_t>(first_operator, 1) - 1);
  return {text};
}

bool MayMatchSameName(const CommonStart& one, const CommonStart& other) {
  const CommonStart& shorter = one.text.size() < other.text.size() ? one : other;
  if (shorter.is_whole && one.text.size() != other.text.size()) return false;

  for (size_t i = 0; i < shorter.text.size(); ++i)
    if (one.text[i] != other.text[i] && one.text[i] != '.' && other.text[i] != '.') return false;
  return true;
}

}  // namespace

bool AreDisjoint(const TopicPatterns& one, const TopicPatterns& other) {
  std::vector<CommonStart> starts;
  for (const SelectionTerm& term : SplitTerms(other)) starts.push_back(CommonStartOf(term));

  for (const SelectionTerm& term : SplitTerms(one)) {
    const CommonStart own = CommonStartOf(term);
    for (const CommonStart& start : starts)
      if (MayMatchSameName(own, start)) return false;
  }
  return true;
}

}  // namespace slipstream
