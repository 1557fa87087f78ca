#include "tools/mirror/topics/copy_naming.h"

#include <absl/strings/str_cat.h>

#include <utility>
#include <vector>

#include "tools/mirror/topics/topic_sync.h"

namespace slipstream {
namespace {

constexpr char kHowToRename[] = "; change the rules for topic names, or leave the topic out";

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

AssignedNames CopyNaming::AssignNewTopics(const MirroredTopics& selected, const TopicOwners& noted) const {
  std::vector<std::string> topics;
  for (const auto& [from, to] : selected)
    if (!decided_.contains(from)) topics.push_back(from);
  if (topics.empty()) return {};
  TopicOwners owners = owners_;
  for (const std::string& topic : topics) {
    const auto owner = noted.find(selected.at(topic));
    if (owner == noted.end()) continue;
    // The user may append a topic to the copy of one that it replaces.
    const auto old_name = selected.find(owner->second);
    const bool is_replaced = old_name == selected.end() || old_name->second != owner->first;
    const StartAt* const start = FindStart(config_.start_at, {topic, 0});
    if (!is_replaced || start == nullptr || start->name.empty()) owners.insert(*owner);
  }
  return config_.names.Assign(topics, owners);
}

absl::Status CopyNaming::CheckRules(const MirroredTopics& selected, const TopicOwners& noted) const {
  if (!config_.names.has_rules()) return absl::OkStatus();
  const AssignedNames assigned = AssignNewTopics(selected, noted);
  for (const auto& [topic, why] : assigned.refused)
    if (absl::IsInvalidArgument(why)) return absl::InvalidArgumentError(absl::StrCat(why.message(), kHowToRename));
  return absl::OkStatus();
}

MirroredTopics CopyNaming::Decide(const MirroredTopics& selected, const TopicOwners& noted) {
  AssignedNames assigned = AssignNewTopics(selected, noted);
  if (decided_.empty() && !selected.empty()) {
    std::vector<std::string> topics;
    for (const auto& [from, to] : selected) topics.push_back(from);
    for (const std::string& sentence : config_.names.ExplainIdleRules(topics))
      notice_({.severity = NoticeSeverity::kWarning, .text = sentence});
  }
  for (const auto& [from, to] : assigned.names) {
    if (const absl::Status claimed = Claim(from, to); claimed.ok())
      decided_[from] = claimed;
    else
      assigned.refused[from] = claimed;
  }
  for (const auto& [topic, why] : assigned.refused) {
    assigned.names.erase(topic);
    decided_[topic] = absl::FailedPreconditionError(absl::StrCat(why.message(), kHowToRename, ", and start again"));
    notice_({.kind = NoticeKind::kPartition,
             .severity = NoticeSeverity::kError,
             .text = absl::StrCat(topic, " is not copied: ", decided_[topic].message())});
  }
  ReportOtherCopies(assigned.names, noted);
  MirroredTopics copied;
  refused_.clear();
  for (const auto& [from, to] : selected) {
    if (const absl::Status& decision = decided_.at(from); decision.ok())
      copied.emplace(from, to);
    else
      refused_.emplace(from, decision);
  }
  return copied;
}

absl::Status CopyNaming::Claim(const std::string& topic, const std::string& copy) {
  const auto taken = [&](const auto&... by) {
    return absl::AlreadyExistsError(absl::StrCat("topic ", topic, " cannot be named ", copy, ": ", by...));
  };
  const MirrorMakerCompatibility& flow = config_.mirror_maker;
  const bool is_own = (flow.checkpoints && copy == flow.checkpoint_topic) ||
                      (flow.heartbeats && copy == config_.names.prefix() + kHeartbeatsTopic);
  if (is_own) return taken("the mirror writes its checkpoints or heartbeats there");
  if (config_.flow_sources != nullptr && topic != kHeartbeatsTopic) {
    const auto [source, is_first] = config_.flow_sources->try_emplace({flow.target, copy}, flow.source);
    if (!is_first) return taken("the flow from ", source->second, " writes that topic");
  }
  owners_[copy] = topic;
  return absl::OkStatus();
}

void CopyNaming::ReportOtherCopies(const MirroredTopics& topics, const TopicOwners& noted) const {
  std::vector<std::string> changes;
  for (const auto& [old_name, topic] : noted)
    if (const auto now = topics.find(topic); now != topics.end() && now->second != old_name) {
      const auto owner = noted.find(now->second);
      if (owner == noted.end() || owner->second != topic)
        changes.push_back(absl::StrCat(topic, " (was ", old_name, ", is now ", now->second, ")"));
    }
  if (changes.empty()) return;
  notice_(
      {.severity = NoticeSeverity::kWarning,
       .text = absl::StrCat("copied again under another name: ", NameSomeTopics(changes),
                            ". The earlier copies stay at the target, and get no records or offsets from this run")});
}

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
