// The topics that an audit asks for by name, whether or not the source lists them.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "fetcher/client/selection.h"
#include "session/client/cluster_metadata.h"

namespace slipstream {

// Returns the literal names, without patterns such as "app-." that match a topic of the source.
inline std::vector<std::string> FindNamedTopics(const TopicPatterns& patterns, const ClusterMetadata& source) {
  std::vector<std::string> names = patterns.LiteralNames(), listed;
  if (names.empty()) return names;

  for (const auto& [name, topic] : source.topics) listed.push_back(name);
  const absl::StatusOr<ResolvedSelection> resolved = ResolveSelection(NameKind::kTopic, patterns, {}, listed);
  if (!resolved.ok()) return names;

  const std::set<std::string> named(resolved->named.begin(), resolved->named.end());
  std::erase_if(names, [&named](const std::string& name) { return !named.contains(name); });
  return names;
}

}  // namespace slipstream
