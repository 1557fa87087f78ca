#include "fetcher/follow/topic_selection.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "fetcher/client/topic_filter.h"
#include "log/status.h"

namespace slipstream {

absl::Status TopicSelection::CheckPatterns(const ClusterMetadata& metadata, bool until_caught_up) {
  const TopicNames names = NamesIn(metadata);
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> misses, patterns_.ExplainMisses(names));
  if (misses.empty()) return absl::OkStatus();
  const std::string text = absl::StrJoin(misses, "; ");
  if (until_caught_up && misses.size() == patterns_.size()) return absl::NotFoundError(text);
  SLIP_ASSIGN_OR_RETURN(missed_patterns_, patterns_.FindMisses(names.offered));
  reporter_.Report({.severity = NoticeSeverity::kWarning,
                    .text = absl::StrCat(text, until_caught_up ? "" : "; topics that match later are copied too")});
  return absl::OkStatus();
}

void TopicSelection::CheckMissedPatterns(const ClusterMetadata& metadata) {
  if (missed_patterns_.empty()) return;
  const absl::StatusOr<std::vector<std::string>> misses = patterns_.FindMisses(NamesIn(metadata).offered);
  if (!misses.ok()) return;  // Selects reports it
  std::vector<std::string> still_missed;
  for (std::string& pattern : missed_patterns_) {
    if (std::ranges::find(*misses, pattern) != misses->end())
      still_missed.push_back(std::move(pattern));
    else
      reporter_.Report(
          {.text = absl::StrCat("there is a topic now that matches '", pattern, "'"), .ends_trouble = true});
  }
  missed_patterns_ = std::move(still_missed);
}

bool TopicSelection::Selects(const std::string& name, const TopicMetadata& topic) {
  if ((topic.internal && exclude_internal_topics_) || too_slow_.contains(name)) return false;
  const absl::StatusOr<bool> matches = TopicFilter{patterns_, exclude_}.Matches(name);
  if (matches.ok()) return *matches;
  // The topic is new since CheckPatterns. The others are still followed.
  too_slow_.insert(name);
  reporter_.Report({.severity = NoticeSeverity::kWarning,
                    .text = absl::StrCat(matches.status().message(), "; the topic is left out")});
  return false;
}

bool TopicSelection::SelectsPartition(const std::string& topic, int32_t partition) const {
  const auto only = partitions_.find(topic);
  return only == partitions_.end() || only->second.contains(partition);
}

TopicNames TopicSelection::NamesIn(const ClusterMetadata& metadata) const {
  TopicNames names;
  for (const auto& [name, topic] : metadata.topics)
    (topic.internal && exclude_internal_topics_ ? names.internal : names.offered).push_back(name);
  return names;
}

}  // namespace slipstream
