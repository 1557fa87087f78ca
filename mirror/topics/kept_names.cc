#include "mirror/topics/kept_names.h"

#include <absl/strings/str_cat.h>

#include <utility>

namespace slipstream {
namespace {

// Returns a topic of the target that the mirror would write under these names only; "": there is none.
std::string FindCopyNamed(const CopyNames& names, const ClusterMetadata& source, const ClusterMetadata& target,
                          const MirrorConfig& config) {
  if (names.topic_prefix == config.names.prefix()) {
    const bool has_checkpoints = config.mirror_maker.checkpoints && target.topics.contains(names.checkpoint_topic);
    return has_checkpoints ? names.checkpoint_topic : "";
  }
  for (const auto& [topic, metadata] : source.topics) {
    if (config.names.IsRenamedByRule(topic)) continue;
    std::string copy = names.topic_prefix + topic;
    // With the prefixes "a" and "", "aorders" may be the copy of "aorders".
    const bool is_new_name = source.topics.contains(config.names.WithoutPrefix(copy).value_or(""));
    const bool is_selected =
        config.topics.Matches(topic).value_or(false) && !config.exclude.Matches(topic).value_or(false);
    if (is_selected && !is_new_name && target.topics.contains(copy)) return copy;
  }
  return "";
}

}  // namespace

std::optional<std::string> KeepNamesOfCopies(const ClusterMetadata& source, const ClusterMetadata& target,
                                             MirrorConfig& config) {
  const std::optional<CopyNames> names = std::exchange(config.names_without_alias, std::nullopt);
  if (!names) return std::nullopt;
  const std::string copy = FindCopyNamed(*names, source, target, config);
  if (copy.empty()) return std::nullopt;
  config.names.set_prefix(names->topic_prefix);
  config.mirror_maker.checkpoint_topic = names->checkpoint_topic;
  return absl::StrCat("copies keep their names without source.cluster.alias, because the target has ", copy,
                      ". Remove that setting, or rename the source in 'clusters' to copy under the alias");
}

}  // namespace slipstream
