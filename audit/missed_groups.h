// The warning about a pattern of --group that selects nothing, for all commands that have this flag.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>

#include <string>
#include <vector>

#include "fetcher/topic_patterns.h"

namespace slipstream {

// Returns a sentence for each pattern that matches none of `groups`. `where` ends it, as in "at the source".
// Returns none if a pattern takes too long: the caller has met that error when it selected the groups.
inline std::vector<std::string> ExplainMissedGroups(const TopicPatterns& patterns,
                                                    const std::vector<std::string>& groups, absl::string_view where) {
  std::vector<std::string> sentences;
  const absl::StatusOr<std::vector<std::string>> misses = patterns.FindMisses(groups);
  if (!misses.ok()) return sentences;
  sentences.reserve(misses->size());
  for (const std::string& miss : *misses)
    sentences.push_back(absl::StrCat("no group that matches '", miss, "' has offsets ", where));
  return sentences;
}

}  // namespace slipstream
