#include "tools/verify/partition_choice.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "fetcher/client/selection.h"
#include "fetcher/client/topic_filter.h"
#include "fetcher/follow/name_pattern.h"
#include "log/base/status.h"
#include "tools/common/exit_code.h"
#include "tools/common/rename_all.h"

namespace slipstream {
namespace {

// Returns the partitions whose topics are wanted. REQUIRES: `partitions` are sorted, so that each topic is checked
// once.
absl::StatusOr<std::vector<TopicPartition>> WantedOf(const std::vector<TopicPartition>& partitions,
                                                     const SidePatterns& filter) {
  std::vector<TopicPartition> wanted;
  const std::string* topic = nullptr;
  bool topic_wanted = false;
  for (const TopicPartition& partition : partitions) {
    if (topic == nullptr || *topic != partition.topic) {
      topic = &partition.topic;
      SLIP_ASSIGN_OR_RETURN(topic_wanted, filter.Wants(*topic));
    }
    if (topic_wanted) wanted.push_back(partition);
  }
  return wanted;
}

std::set<std::string> TopicsOfClusters(const BatchSource& a, const BatchSource& b) {
  std::set<std::string> topics;
  for (const BatchSource* side : {&a, &b})  // a pattern chooses topics of a cluster, if there is one
    if (side->is_cluster() || (!a.is_cluster() && !b.is_cluster()))
      for (const TopicPartition& partition : side->partitions()) topics.insert(partition.topic);
  return topics;
}

absl::Status NothingToCompare(const BatchSource& a, const BatchSource& b, const SidePatterns& filter) {
  return WithExitCode(
      absl::NotFoundError(absl::StrCat("nothing to compare: no partition in A (", a.name(), ") or in B (", b.name(),
                                       ")", filter.ExplainMisses(TopicsOfClusters(a, b)))),
      ExitCode::kCannotStart);
}

// Moves the internal topics from the differences to `left_out`.
void LeaveOutInternal(PartitionChoice& choice) {
  std::erase_if(choice.one_sided, [&](const Difference& difference) {
    const std::string& topic = difference.partition.topic;
    if (!IsInternal(topic, {})) return false;
    if (std::ranges::find(choice.left_out, topic) == choice.left_out.end()) choice.left_out.push_back(topic);
    return true;
  });
}

}  // namespace

std::vector<std::string> SidePatterns::OfSide::SpellingsOf(const std::string& topic) const {
  if (names != nullptr && names->IsRenamedByRule(topic)) return {topic, names->Of(topic)};
  return {topic};
}

std::vector<std::string> SidePatterns::OfSide::SpellingsOfAll(const std::set<std::string>& topics) const {
  std::vector<std::string> all;
  for (const std::string& topic : topics) std::ranges::move(SpellingsOf(topic), std::back_inserter(all));
  return all;
}

absl::Status SidePatterns::Add(const std::string& pattern, const TopicRenaming* names) {
  SLIP_ASSIGN_OR_RETURN(TopicPatterns patterns, TopicPatterns::Parse({pattern}));
  patterns_.push_back({std::move(patterns), names, pattern});
  for (const std::string& part : SplitPatterns(pattern))
    names_internal_ = names_internal_ || absl::StartsWith(part, "__");
  return absl::OkStatus();
}

absl::Status SidePatterns::Exclude(const std::vector<std::string>& patterns) {
  SLIP_ASSIGN_OR_RETURN(exclude_, TopicPatterns::Parse(patterns));
  return absl::OkStatus();
}

absl::StatusOr<bool> SidePatterns::Selects(const std::string& topic) const {
  // A copy made with .* has no internal topics, so a comparison with .* must not expect them.
  if (!patterns_.empty() && IsInternal(topic, {}) && !names_internal_) return false;
  if (IsVendorsOwn(topic)) return false;
  return Matches(topic);
}

bool SidePatterns::IsVendorsOwn(const std::string& topic) const {
  const auto leaves_out = [&topic](const OfSide& side) { return IsUnnamedVendorTopic(topic, side.patterns); };
  return !patterns_.empty() && std::ranges::all_of(patterns_, leaves_out) && !copied_.contains(topic);
}

absl::StatusOr<bool> SidePatterns::Matches(const std::string& topic) const {
  for (const OfSide& side : patterns_) {
    absl::StatusOr<bool> matches = false;
    for (const std::string& name : side.SpellingsOf(topic))
      if (matches.ok() && !*matches) matches = side.patterns.Matches(name);
    if (!matches.ok()) return WithExitCode(matches.status(), ExitCode::kUsage);
    if (!*matches) return false;
  }
  return true;
}

absl::StatusOr<bool> SidePatterns::Wants(const std::string& topic) const {
  SLIP_ASSIGN_OR_RETURN(const bool is_selected, Selects(topic));
  if (!is_selected) return false;
  SLIP_ASSIGN_OR_RETURN(const bool is_excluded, WithExitCode(exclude_.Matches(topic), ExitCode::kUsage));
  return !is_excluded;
}

bool SidePatterns::IsExcluded(const std::string& topic) const {
  return Selects(topic).value_or(false) && exclude_.Matches(topic).value_or(false);
}

std::string SidePatterns::NarrowestPattern() const {
  for (const OfSide& side : patterns_)
    if (!side.patterns.MatchesAll() && (side.names == nullptr || !side.names->has_rules())) return side.text;
  return ".*";
}

std::set<std::string> SidePatterns::LiteralNames(const std::vector<std::string>& listed) const {
  std::set<std::string> literal;
  for (const OfSide& side : patterns_) {
    const auto resolved = ResolveSelection(NameKind::kTopic, side.patterns, {}, listed);
    const std::vector<std::string> named = resolved.ok() ? resolved->named : side.patterns.LiteralNames();
    for (const std::string& name : named)
      if (Wants(name).value_or(false)) literal.insert(name);
  }
  return literal;
}

std::set<std::string> SidePatterns::FindShellPatterns(const std::set<std::string>& topics) const {
  std::set<std::string> terms;
  for (const OfSide& side : patterns_) {
    const auto resolved = ResolveSelection(NameKind::kTopic, side.patterns, exclude_, side.SpellingsOfAll(topics));
    if (!resolved.ok()) continue;  // Wants returns this error
    for (const UnmatchedTerm& term : resolved->unmatched)
      if (!term.shell_matches.empty()) terms.insert(term.text);
  }
  return terms;
}

std::set<std::string> SidePatterns::SourcesOf(const std::set<std::string>& copies, const TopicRenaming& names,
                                              const TopicOwners& noted) const {
  std::vector<std::string> candidates = names.PlainNames();
  for (const std::string& copy : copies) {
    if (const std::optional<std::string> source = names.WithoutPrefix(copy)) candidates.push_back(*source);
    if (const auto owner = noted.find(copy); owner != noted.end()) candidates.push_back(owner->second);
  }
  std::set<std::string> sources;
  for (const std::string& source : candidates)
    if (ValidateTopicName(source).ok() && copies.contains(names.Of(source)) && Wants(source).value_or(false))
      sources.insert(source);
  return sources;
}

std::string SidePatterns::ExplainMisses(const std::set<std::string>& topics) const {
  std::string text;
  for (const OfSide& side : patterns_) {
    const TopicNames names{.offered = side.SpellingsOfAll(topics)};
    // Exclusions are written for the names before renaming.
    const bool is_renamed = side.names != nullptr && side.names->has_rules();
    const auto misses = is_renamed ? side.patterns.ExplainMisses(names) : side.patterns.ExplainMisses(names, exclude_);
    for (const std::string& miss : misses.value_or(std::vector<std::string>{}))
      if (!absl::StrContains(text, miss)) absl::StrAppend(&text, "; ", miss);
  }
  return text;
}

void SidePatterns::WarnOfMisses(const std::set<std::string>& topics, const WarningSink& warn) const {
  if (const std::string misses = ExplainMisses(topics); !misses.empty()) warn("the comparison is incomplete" + misses);

  for (const std::string& topic : topics)
    if (IsVendorsOwn(topic) && Matches(topic).value_or(false) && !exclude_.Matches(topic).value_or(false))
      warn(absl::StrCat("topic ", topic, " counts as internal; name it in --topic to compare it"));

  std::vector<std::string> matching;
  for (const std::string& topic : topics)
    if (Selects(topic).value_or(false)) matching.push_back(topic);
  std::set<std::string> said;  // the sides may have the same pattern
  for (const OfSide& side : patterns_)
    for (const std::string& sentence : ExplainDotMatches(NameKind::kTopic, side.patterns, exclude_, matching))
      if (said.insert(sentence).second) warn(sentence);
}

absl::StatusOr<PartitionChoice> ChoosePartitions(const BatchSource& a, const BatchSource& b,
                                                 const SidePatterns& patterns, bool is_for_gate,
                                                 const WarningSink& warn) {
  SidePatterns filter = patterns;
  if (!b.is_cluster())
    for (const TopicPartition& partition : b.partitions()) filter.AddCopied(partition.topic);

  SLIP_ASSIGN_OR_RETURN(const std::vector<TopicPartition> in_a, WantedOf(a.partitions(), filter));
  SLIP_ASSIGN_OR_RETURN(const std::vector<TopicPartition> in_b, WantedOf(b.partitions(), filter));
  if (in_a.empty() && in_b.empty()) return NothingToCompare(a, b, filter);
  filter.WarnOfMisses(TopicsOfClusters(a, b), warn);
  PartitionChoice choice;
  std::ranges::set_intersection(in_a, in_b, std::back_inserter(choice.common));
  choice.one_sided = FindLacking(in_a, in_b, /*side_is_a=*/true);
  for (Difference& only_in_b : FindLacking(in_b, in_a, /*side_is_a=*/false)) {
    const bool is_own_topic = is_for_gate && b.is_cluster() && only_in_b.topic_partitions > 0;
    if (!is_own_topic) choice.one_sided.push_back(std::move(only_in_b));
  }
  if (!filter.names_internal()) LeaveOutInternal(choice);
  return choice;
}

absl::StatusOr<MirroredTopics> RenameCompared(const std::vector<TopicPartition>& partitions, const SidePatterns& filter,
                                              const TopicRenaming& names, const WarningSink& warn) {
  if (!names.has_rules()) return MirroredTopics();
  SLIP_ASSIGN_OR_RETURN(const std::vector<TopicPartition> wanted, WantedOf(partitions, filter));
  std::vector<std::string> topics;
  for (const TopicPartition& each : wanted)
    if (!IsInternal(each.topic, {}) && (topics.empty() || topics.back() != each.topic)) topics.push_back(each.topic);
  return RenameAll(names, topics, warn);
}

std::vector<Difference> FindLacking(const std::vector<TopicPartition>& side, const std::vector<TopicPartition>& other,
                                    bool side_is_a) {
  std::vector<TopicPartition> lacking;
  std::ranges::set_difference(side, other, std::back_inserter(lacking));
  std::vector<Difference> found;
  for (const TopicPartition& partition : lacking) {
    const auto near = std::ranges::lower_bound(other, TopicPartition{partition.topic, 0});
    const bool lacks_topic = near == other.end() || near->topic != partition.topic;
    if (lacks_topic && !found.empty() && found.back().partition.topic == partition.topic) {
      ++found.back().topic_partitions;
      continue;
    }
    found.push_back({.partition = partition,
                     .offset = std::nullopt,
                     .field = "partition",
                     .a = side_is_a ? "has it" : "lacks it",
                     .b = side_is_a ? "lacks it" : "has it",
                     .topic_partitions = lacks_topic ? size_t{1} : 0});
  }
  return found;
}

}  // namespace slipstream
