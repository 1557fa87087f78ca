#include "tools/link/promote/chosen_topics.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>

#include "fetcher/client/selection.h"
#include "log/base/status.h"
#include "tools/mirror/topics/topic_sync.h"

namespace slipstream {

absl::StatusOr<ChoiceToPromote> ChooseTopics(const TopicPatterns& patterns,
                                             const std::map<std::string, LinkedTopic>& linked,
                                             const PromotedTopics& promoted) {
  ChoiceToPromote choice;
  std::vector<std::string> known, untouched;
  for (const auto& [copy, link] : linked) {
    known.push_back(link.source_topic);
    if (!promoted.contains(copy)) untouched.push_back(link.source_topic);  // else its cut-over must be completed
    SLIP_ASSIGN_OR_RETURN(const bool matches, patterns.Matches(link.source_topic));
    if (matches) choice.copies.names.insert(copy);
  }
  SLIP_ASSIGN_OR_RETURN(const ResolvedSelection of_linked, ResolveSelection(NameKind::kTopic, patterns, {}, untouched));
  SLIP_RETURN_IF_ERROR(RefuseDotMatches(of_linked));

  const std::string of_link = known.empty() ? "has none" : absl::StrCat("copies ", NameSomeTopics(known));
  for (const auto& [copy, topic] : promoted) {
    if (linked.contains(copy)) continue;
    known.push_back(topic.link.source_topic);
    SLIP_ASSIGN_OR_RETURN(const bool matches, patterns.Matches(topic.link.source_topic));
    if (matches) choice.promoted_before.push_back(copy);
  }
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> misses, patterns.FindMisses(known));
  if (!misses.empty())
    return absl::NotFoundError(absl::StrCat("--topic '", misses.front(), "' matches no topic of the link, which ",
                                            of_link, "; a pattern must match the whole name of a source topic"));

  SLIP_ASSIGN_OR_RETURN(const ResolvedSelection of_known, ResolveSelection(NameKind::kTopic, patterns, {}, known));
  for (const UnmatchedTerm& term : of_known.unmatched) choice.unmatched.push_back(term.text);
  choice.copies.all = !linked.empty() && choice.copies.names.size() == linked.size();
  return choice;
}

std::vector<std::string> GroupAtSource::TopicsAmong(const std::set<std::string>& some) const {
  std::vector<std::string> common;
  std::ranges::set_intersection(topics, some, std::back_inserter(common));
  return common;
}

std::vector<std::string> WarnOfGroups(const std::vector<GroupAtSource>& groups, const std::set<std::string>& chosen,
                                      const std::set<std::string>& staying) {
  std::vector<std::string> lines;
  for (const GroupAtSource& group : groups) {
    const std::vector<std::string> moving = group.TopicsAmong(chosen), others = group.TopicsAmong(staying);
    if (moving.empty()) continue;
    const auto warn = [&](const auto&... words) { lines.push_back(absl::StrCat("group ", group.id, words...)); };
    if (!group.is_copied) {
      warn(" reads ", NameSomeTopics(moving),
           ", but the link does not copy its offsets: no --group selects it, or it is excluded");
      continue;
    }
    if (group.runs_at_target)
      warn(" has members at the target, so the link cannot copy its offsets in ", NameSomeTopics(moving));
    if (group.has_members)
      warn(" still has members at the source: the offsets that they commit in ", NameSomeTopics(moving),
           " after the promote is not copied");
    if (!others.empty() && !group.runs_at_target)
      warn(" also reads ", NameSomeTopics(others),
           ", which the link still copies: once the group runs at the target, these offsets are no longer copied");
  }
  return lines;
}

}  // namespace slipstream
