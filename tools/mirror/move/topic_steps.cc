// The steps that give copies the replicas and settings of their sources.
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "audit/report_text.h"
#include "log/base/wording.h"
#include "log/deletion_settings.h"
#include "session/admin/request_parts.h"
#include "tools/copies/copy_replicas.h"
#include "tools/mirror/move/move_steps.h"
#include "tools/mirror/plan/moved_topic.h"

namespace slipstream {
namespace {

// Chooses the brokers of further replicas: in a rack that the partition uses least, then with the fewest replicas.
class ReplicaAdder {
 public:
  explicit ReplicaAdder(const MoveFacts& facts) : racks_(facts.racks) {
    for (const auto& [name, topic] : facts.topics)
      for (const auto& [index, replicas] : topic.copy_replicas)
        for (const BrokerId broker : replicas) ++load_[broker];
  }

  // REQUIRES: the target has `count` brokers.
  std::vector<BrokerId> Fill(std::vector<BrokerId> replicas, size_t count) {
    const auto cost = [&](const std::pair<const BrokerId, std::string>& broker) {
      const auto shares_rack = [&](BrokerId other) {
        return racks_.contains(other) && racks_.at(other) == broker.second;
      };
      return std::tuple(std::ranges::count(replicas, broker.first), std::ranges::count_if(replicas, shares_rack),
                        load_[broker.first]);
    };
    while (replicas.size() < count) {
      replicas.push_back(std::ranges::min_element(racks_, {}, cost)->first);
      ++load_[replicas.back()];
    }
    return replicas;
  }

 private:
  const std::map<BrokerId, std::string>& racks_;
  std::map<BrokerId, size_t> load_;
};

// Returns 0 if that is not known.
size_t CountCopyReplicas(const MovingTopic& topic, const MoveFacts& facts) {
  if (topic.copy_replicas.empty() && (facts.has_chosen_replicas || facts.new_replicas == 0)) return facts.new_replicas;
  if (topic.copy_replicas.empty())
    return std::max(facts.new_replicas, std::min(topic.source_replicas, facts.racks.size()));
  const auto count = [](const auto& partition) { return partition.second.size(); };
  return count(*std::ranges::min_element(topic.copy_replicas, {}, count));
}

void AddReassignments(const MovingTopic& topic, size_t count, const KafkaTools& target, ReplicaAdder& adder,
                      MoveStep& step) {
  const auto append_id = [](std::string* text, BrokerId broker) { absl::StrAppend(text, broker.value); };
  std::vector<std::string> partitions;
  for (const auto& [index, replicas] : topic.copy_replicas)
    if (replicas.size() < count)
      partitions.push_back(absl::StrCat(R"({"topic":")", topic.copy_name, R"(","partition":)", index,
                                        R"(,"replicas":[)", absl::StrJoin(adder.Fill(replicas, count), ",", append_id),
                                        "]}"));

  for (const std::vector<std::string>& some : DivideAmongRequests(std::move(partitions), kNamesInCommandMax))
    step.commands.push_back(absl::StrCat(
        "echo ", InShellQuotes(absl::StrCat(R"({"version":1,"partitions":[)", absl::StrJoin(some, ","), "]}")), " | ",
        target.Call("reassign-partitions", "--execute --additional --reassignment-json-file /dev/stdin")));
}

void AddReplicaSteps(const MoveFacts& facts, std::vector<MoveStep>& steps) {
  std::map<std::string, MoveStep> by_text;
  ReplicaAdder adder(facts);
  for (const auto& [name, topic] : facts.topics) {
    const size_t has = CountCopyReplicas(topic, facts), possible = std::min(topic.source_replicas, facts.racks.size());
    if (topic.is_linked || has == 0 || has >= topic.source_replicas) continue;

    const bool exists = !topic.copy_replicas.empty(), has_room = possible > has;
    std::string remedy = "add brokers to the target, unless it replicates by other means";
    if (has_room)
      remedy = exists ? "add more, and wait until kafka-reassign-partitions --list is empty"
                      : absl::StrCat("start the mirror with --replication-factor ", possible);
    MoveStep& step =
        by_text[absl::StrCat(": the copy ", exists ? "has " : "will have ", Counted(has, "replica", "replicas"),
                             " instead of ", topic.source_replicas, "; ", remedy)];
    step.topics.push_back(name);
    step.is_manual = !exists || !has_room;
    if (!step.is_manual) AddReassignments(topic, possible, facts.target, adder, step);
  }

  for (auto& [text, step] : by_text) {
    step.cause = "replicas";
    step.text = NameTopicsInReport(step.topics) + text;
    steps.push_back(std::move(step));
  }
}

// Returns true if a difference in this setting is worth a step. REQUIRES: both have a value.
// Some defaults matter too: Kafka 4 rejects timestamps more than an hour in the future, and Kafka 3 accepts them.
bool MattersAfterMove(const std::string& name, const DescribedSetting& source, const DescribedSetting& copy) {
  const bool is_of_cluster = absl::EndsWith(name, ".throttled.replicas") || absl::StartsWith(name, "remote.") ||
                             absl::StartsWith(name, "local.retention.") || name == "message.format.version";
  if (is_of_cluster || source.value == copy.value) return false;

  const bool is_of_timestamps = absl::StartsWith(name, "message.timestamp.");
  const bool is_limit = name == kMaxMessageBytes || (is_of_timestamps && absl::EndsWith(name, ".ms"));
  if (is_limit || (name == kMinIsrSetting && !source.is_own)) return LimitOf(copy.value) < LimitOf(source.value);

  // Other defaults of the brokers, such as segment.bytes, are each cluster's own business.
  const bool affects_clients = is_of_timestamps || name == "compression.type" || name.starts_with("unclean.");
  return affects_clients || source.is_dynamic || copy.is_own;
}

// The audit judges a copy that keeps less.
bool OnlyKeepsLonger(const std::string& name, const MovingTopic& topic) {
  const std::string source = ValueIn(topic.source_settings, name), copy = ValueIn(topic.copy_settings, name);
  return AppliesToPolicies(name, PoliciesOf(ValueIn(topic.source_settings, kCleanupPolicy))) &&
         DeletesMore(name, source, copy) && !DeletesMore(name, copy, source);
}

// What to do about a setting that differs, in the order of the steps.
enum class SettingRemedy : uint8_t { kPlain, kNeedsReplicas, kMayLoseRecords, kDeletesEarlier };

const char* DescribeSettingRemedy(SettingRemedy remedy) {
  switch (remedy) {
    case SettingRemedy::kPlain: return "change that once copying has ended";
    case SettingRemedy::kNeedsReplicas: return "change that once the copy has enough replicas";
    case SettingRemedy::kMayLoseRecords: return "change that only if an election may lose records";
    case SettingRemedy::kDeletesEarlier: return "change that only if the copy may delete as early as the source";
  }
  return "";
}

// Collects the settings that share a step.
class SettingStep {
 public:
  void Add(const std::string& topic, const std::string& name, const std::string& source, const std::string& copy) {
    examples_.try_emplace(name, absl::StrCat(name, "=", copy, " instead of ", source));
    changes_[topic].push_back(absl::StrContains(source, ',') ? absl::StrCat(name, "=[", source, "]")
                                                             : absl::StrCat(name, "=", source));
  }

  // `is_of_brokers`: no topic sets the value itself, so the brokers' defaults differ.
  MoveStep Finish(const MoveFacts& facts, SettingRemedy remedy, bool is_of_brokers) const {
    MoveStep step{.cause = "settings", .is_manual = remedy != SettingRemedy::kPlain};
    for (const auto& [topic, changes] : changes_) {
      step.topics.push_back(topic);
      step.commands.push_back(facts.target.Call("configs", "--alter --topic ",
                                                QuoteForShell(facts.topics.at(topic).copy_name), " --add-config ",
                                                QuoteForShell(absl::StrJoin(changes, ","))));
    }

    std::vector<std::string> examples;
    examples.reserve(examples_.size());
    for (const auto& [name, example] : examples_) examples.push_back(example);
    const char* subject = changes_.size() == 1 ? ": the copy has " : ": the copies have other settings, such as ";
    if (is_of_brokers) subject = ": the target's brokers have the default ";
    step.text = absl::StrCat(NameTopicsInReport(step.topics), subject, ListSomeNames(examples, kNamesInReportMax),
                             is_of_brokers ? "; if applications need the source's value, " : "; ",
                             DescribeSettingRemedy(remedy));
    return step;
  }

 private:
  std::map<std::string, std::string> examples_;              // by setting
  std::map<std::string, std::vector<std::string>> changes_;  // by topic
};

void AddSettingSteps(const MoveFacts& facts, std::vector<MoveStep>& steps) {
  std::map<std::pair<SettingRemedy, bool>, SettingStep> by_cause;  // the flag: the brokers' defaults differ
  for (const auto& [topic_name, topic] : facts.topics) {
    if (topic.is_linked || !topic.source_settings || !topic.copy_settings) continue;
    const size_t replicas =  // after the step that adds some
        std::max(CountCopyReplicas(topic, facts), std::min(topic.source_replicas, facts.racks.size()));

    for (const auto& [name, source] : *topic.source_settings) {
      const auto copy = topic.copy_settings->find(name);
      if (copy == topic.copy_settings->end() || !source.value || !copy->second.value) continue;
      if (facts.chosen_settings.contains(name) || !MattersAfterMove(name, source, copy->second)) continue;
      if (DecidesAboutDeletion(name) && !OnlyKeepsLonger(name, topic)) continue;
      if (const auto given = topic.given_to_standby.find(name);
          given != topic.given_to_standby.end() && given->second == source.value)
        continue;

      SettingRemedy remedy = DecidesAboutDeletion(name) ? SettingRemedy::kDeletesEarlier : SettingRemedy::kPlain;
      if (name == kMinIsrSetting && std::cmp_greater(LimitOf(source.value), replicas))
        remedy = SettingRemedy::kNeedsReplicas;
      if (name == "unclean.leader.election.enable" && source.value == "true") remedy = SettingRemedy::kMayLoseRecords;

      const bool is_of_brokers = !source.is_own && !copy->second.is_own;
      by_cause[{remedy, is_of_brokers}].Add(topic_name, name, *source.value, *copy->second.value);
    }
  }
  for (const auto& [cause, step] : by_cause) steps.push_back(step.Finish(facts, cause.first, cause.second));
}

}  // namespace

void AddTopicSteps(const MoveFacts& facts, std::vector<MoveStep>& steps) {
  AddReplicaSteps(facts, steps);
  AddSettingSteps(facts, steps);
}

}  // namespace slipstream
