#include "tools/mirror/move/move_steps.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>

#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "log/deletion_settings.h"
#include "session/admin/request_parts.h"
#include "tools/mirror/plan/moved_topic.h"

namespace slipstream {
namespace {

// kafka-topics and kafka-get-offsets take a regular expression.
std::string QuoteAsTopicPattern(const std::vector<std::string>& topics) {
  return QuoteForShell(absl::StrReplaceAll(absl::StrJoin(topics, "|"), {{".", "\\."}}));
}

void AddLateStartStep(const MoveFacts& facts, std::vector<MoveStep>& steps) {
  MoveStep step{.cause = "late-start", .is_manual = true};
  for (const auto& [name, topic] : facts.topics) {
    if (!topic.began_late || !IsCompacting(ValueIn(topic.source_settings, kCleanupPolicy))) continue;
    step.topics.push_back(name);
    if (!topic.copy_replicas.empty())
      step.commands.push_back(facts.target.Call("topics", "--delete --topic ", QuoteAsTopicPattern({topic.copy_name})));
  }
  if (step.topics.empty()) return;

  step.text = absl::StrCat(
      ListSomeNames(step.topics), ": compacted, and a late start leaves out valid keys; ", "if you need them, ",
      step.commands.empty() ? "" : "stop the mirror, delete the copy unless others wrote to it, and ",
      "start the mirror with --start-at ", step.topics.front(), "=beginning",
      step.topics.size() > 1 ? " and the same for each other topic" : "");
  steps.push_back(std::move(step));
}

void AddProducerStep(const MoveFacts& facts, std::vector<MoveStep>& steps) {
  MoveStep step{.cause = "recent-records", .is_manual = true};
  std::map<std::chrono::seconds, std::vector<std::string>> by_age;
  for (const auto& [name, topic] : facts.topics) {
    if (!topic.written_within) continue;
    step.topics.push_back(name);
    by_age[*topic.written_within].push_back(name);
  }
  if (step.topics.empty()) return;

  for (const auto& [age, topics] : by_age)
    absl::StrAppend(&step.text, ListSomeNames(topics),
                    age.count() < 0
                        ? ": the source has timestamps in the future; "
                        : absl::StrCat(": the source's newest record is less than ", age.count(), " s old; "));
  step.text += "if these offsets still grow, stop the producers";
  for (const std::vector<std::string>& some : DivideAmongRequests(step.topics, kNamesInCommandMax))
    step.commands.push_back(facts.source.Call("get-offsets", "--topic ", QuoteAsTopicPattern(some)));
  steps.push_back(std::move(step));
}

void AddMemberStep(const MoveFacts& facts, std::vector<MoveStep>& steps) {
  MoveStep step{.cause = "members", .is_manual = true};
  for (const auto& [name, group] : facts.groups) {
    if (!group.has_members) continue;
    step.groups.push_back(name);
    step.commands.push_back(facts.source.Call(group.is_share_group ? "share-groups" : "consumer-groups",
                                              "--describe --members --group ", QuoteForShell(name)));
  }
  if (step.groups.empty()) return;

  const bool is_one = step.groups.size() == 1;
  step.text = absl::StrCat(is_one ? "group " : "groups ", ListSomeNames(step.groups),
                           is_one ? " still has" : " still have", " members at the source; stop them");
  steps.push_back(std::move(step));
}

void AddRepeatSteps(const std::string& name, const MovingGroup& group, const KafkaTools& target,
                    std::vector<MoveStep>& steps) {
  const std::string flag = absl::StrCat("--group ", QuoteForShell(name));
  const auto describe = [&name](int64_t records, absl::string_view why) {
    return absl::StrCat("group ", name, " will read up to ", records, records == 1 ? " record" : " records",
                        " again, since ", why);
  };
  if (group.repeated > 0)
    steps.push_back({.cause = "reads-again",
                     .text = describe(group.repeated, "its exact place is unknown; let it catch up at the source"),
                     .commands = {target.Call("consumer-groups", "--describe ", flag)},
                     .groups = {name},
                     .is_manual = true});
  if (group.returning.empty()) return;

  // The commands advance offsets, and the target may run its own application under this group id.
  MoveStep step{.cause = "reads-again", .groups = {name}, .is_manual = true};
  int64_t repeated = 0;
  for (const ReturningOffset& offset : group.returning) {
    repeated += offset.repeated;
    step.commands.push_back(target.Call("consumer-groups", "--reset-offsets --execute ", flag, " --topic ",
                                        QuoteForShell(offset.original.topic), ":", offset.original.partition,
                                        " --to-offset ", offset.place.value));
  }
  step.text = describe(repeated, "no mirror carries offsets back to the target's own topics");
  step.text += "; advance them only if no consumer of this group at the target still needs those records";
  steps.push_back(std::move(step));
}

}  // namespace

std::vector<MoveStep> ListMoveSteps(const MoveFacts& facts) {
  std::vector<MoveStep> steps;
  AddLateStartStep(facts, steps);
  AddProducerStep(facts, steps);
  AddMemberStep(facts, steps);
  AddTopicSteps(facts, steps);
  AddAclSteps(facts, steps);
  for (const auto& [name, group] : facts.groups) AddRepeatSteps(name, group, facts.target, steps);
  steps.insert(steps.end(), facts.unchecked.begin(), facts.unchecked.end());
  return steps;
}

}  // namespace slipstream
