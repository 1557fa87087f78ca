#include "tools/verify/records/compared_topics.h"

#include <absl/strings/str_cat.h>

#include <vector>

#include "audit/deletion_rules.h"
#include "fetcher/reading/read_connection.h"
#include "fetcher/reading/same_topic.h"
#include "log/base/status.h"
#include "log/base/task_group.h"
#include "log/deletion_settings.h"
#include "tools/mirror/topics/copy_login.h"
#include "tools/mirror/topics/topic_origins.h"
#include "tools/mirror/topics/topic_sync.h"

namespace slipstream {
namespace {

using PoliciesByTopic = std::map<std::string, std::set<std::string>>;

// Leaves out the topics that the cluster does not describe.
asio::awaitable<void> AskCleanupPolicies(Admin& cluster, std::vector<std::string> topics, PoliciesByTopic& policies) {
  const auto results = co_await cluster.DescribeSettings(std::move(topics), kCompactionSettings);
  if (!results.ok()) co_return;
  for (const DescribeConfigsResult& result : *results) {
    if (result.error_code != KafkaError::kNone) continue;
    std::set<std::string>& of_topic = policies[result.resource_name];
    for (const DescribeConfigsResourceResult& setting : result.configs)
      if (setting.name == kCleanupPolicy) of_topic = PoliciesOf(setting.value);
  }
}

// Uses kIfListed, so that a new cluster does not create __consumer_offsets.
asio::awaitable<void> AskListedCheckpoints(Admin& target, const ClusterMetadata& source,
                                           CheckpointsByPartition& checkpoints) {
  const std::string group = CheckpointsGroup(source.cluster_id, target.metadata().cluster_id);
  absl::StatusOr<CheckpointsByPartition> read = co_await ReadMirrorCheckpoints(target, group, NoteLookup::kIfListed);
  if (read.ok()) checkpoints = *std::move(read);
}

}  // namespace

ComparedTopics::~ComparedTopics() {
  a_.Close();
  b_.Close();
}

asio::awaitable<void> ComparedTopics::Ask() {
  std::vector<std::string> in_a, in_b, unknown;
  in_a.reserve(topics_.size());
  in_b.reserve(topics_.size());
  for (const auto& [from, to] : topics_) {
    in_a.push_back(from);
    in_b.push_back(to);
    topic_ids_[from] = {a_.metadata().topics.at(from).topic_id, b_.metadata().topics.at(to).topic_id};
  }
  PoliciesByTopic of_a, of_b;
  TaskGroup all(io_);
  all.Spawn(AskCleanupPolicies(a_, std::move(in_a), of_a));
  all.Spawn(AskCleanupPolicies(b_, std::move(in_b), of_b));
  all.Spawn(AskListedCheckpoints(b_, a_.metadata(), checkpoints_));
  co_await all.WaitForAll();
  for (const auto& [from, to] : topics_) {
    if (!of_a.contains(from) && !of_b.contains(to)) unknown.push_back(from);
    if (of_a[from].contains("compact") || of_b[to].contains("compact")) compacted_.insert(from);
    if (of_a[from].contains("compact") && !of_a[from].contains("delete")) only_compacted_.insert(from);
  }
  if (!unknown.empty())
    warn_(absl::StrCat("no cluster shows the settings of ", NameSomeTopics(unknown),
                       ", so keys are not compared; for compacted topics this user needs DESCRIBE_CONFIGS"));
}

// A cluster with an authorizer also forbids names that it does not have, so B's own topics must not be asked for.
asio::awaitable<ComparedTopics::Refusals> ComparedTopics::FindForbidden(const SidePatterns& patterns,
                                                                        const TopicRenaming& names,
                                                                        const SecurityConfig& of_a) {
  std::set<std::string> copies;
  for (const auto& [partition, checkpoint] : checkpoints_) copies.insert(partition.topic);
  NotesByTopic origins;
  if (!copies.empty()) {
    absl::StatusOr<NotesByTopic> noted = co_await ReadTopicNotes(b_, /*only_listed=*/true);
    if (noted.ok()) origins = *std::move(noted);
  }
  std::set<std::string> hidden = patterns.SourcesOf(copies, names, OwnersIn(origins, a_.metadata(), b_.metadata()));
  const std::set<std::string> named = patterns.LiteralNames();
  for (const std::string& name : named)
    if (b_.metadata().topics.contains(names.Of(name))) hidden.insert(name);
  std::erase_if(hidden, [this](const std::string& name) { return a_.metadata().topics.contains(name); });
  Refusals refusals;
  const std::vector<BrokerId> brokers = a_.LiveBrokers();
  if (hidden.empty() || brokers.empty()) co_return refusals;
  const absl::StatusOr<ClusterMetadata> found = co_await a_.LookUpTopics(brokers.front(), hidden);
  std::vector<std::string> of_others;
  for (const std::string& name : hidden) {
    if (!found.ok()) {
      refusals[name] = Annotate(found.status(), absl::StrCat("topic ", name));
      continue;
    }
    const auto topic = found->topics.find(name);
    if (topic == found->topics.end() || topic->second.error != KafkaError::kTopicAuthorizationFailed) continue;
    if (named.contains(name) || WhoHasCopied(origins, names.Of(name), a_.metadata(), of_a) == CopiedBy::kThisLogin)
      refusals[name] = StatusOfRefusal(topic->second.error, name, "first cluster");
    else
      of_others.push_back(name);
  }
  if (!of_others.empty()) warn_(DescribeOthersCopies(of_others));
  co_return refusals;
}

// With the sides swapped, a repair would delete the original's keys. So the checkpoints must lead from A to B only.
asio::awaitable<void> ComparedTopics::ExplainFurtherKeys(std::set<std::string> topics) {
  if (topics.empty()) co_return;
  CheckpointsByPartition opposite;
  co_await AskListedCheckpoints(a_, b_.metadata(), opposite);
  for (const std::string& topic : topics) {
    const bool is_copy = FindCheckpoint({topic, 0}) != nullptr, is_original = opposite.contains({topic, 0});
    if (is_copy && !is_original)
      warn_(absl::StrCat(topic, ": B has missed tombstones, or others have written to it. `slipstream mirror ",
                         "--repair-keys ", topic, "` deletes the keys that A lacks"));
    else if (is_original)
      warn_(absl::StrCat(topic, ": a mirror has copied it from B to A; name the source first"));
  }
}

const MirrorCheckpoint* ComparedTopics::FindCheckpoint(const TopicPartition& partition) const {
  const std::string& copy = topics_.at(partition.topic);
  const auto found = checkpoints_.find({copy, partition.partition});
  if (found == checkpoints_.end()) return nullptr;
  const auto& [of_a, of_b] = topic_ids_.at(partition.topic);
  const MirrorCheckpoint& checkpoint = found->second;
  const bool is_valid =
      !AreDifferentTopics(checkpoint.source_topic_id, of_a) && !AreDifferentTopics(checkpoint.target_topic_id, of_b);
  return is_valid ? &checkpoint : nullptr;
}

std::optional<Difference> ComparedTopics::FindGap(const TopicPartition& partition, const PartitionBounds& of_a,
                                                  const PartitionBounds& of_b) const {
  const MirrorCheckpoint* const checkpoint = FindCheckpoint(partition);
  // Records after the checkpoint may have filled the gap, and an empty copy begins wherever its source does.
  if (checkpoint == nullptr || checkpoint->next.target != of_b.end || of_b.end == Offset{0} ||
      checkpoint->next.source >= of_a.start)
    return std::nullopt;
  return Difference{partition, checkpoint->next.source, "end", absl::StrCat("begins at ", of_a.start.value),
                    absl::StrCat("has only its records before ", checkpoint->next.source.value)};
}

// An empty copy has no record that shows how far it is. But each of its offsets has taken at least one of the source.
Offset ComparedTopics::CopiedTo(const TopicPartition& partition, const PartitionBounds& of_b) const {
  const MirrorCheckpoint* const checkpoint = FindCheckpoint(partition);
  const bool is_empty = of_b.start == of_b.end;
  if (checkpoint == nullptr) return is_empty ? of_b.end : Offset{0};
  if (checkpoint->next.target > of_b.end) return Offset{0};
  return checkpoint->next.source + (is_empty ? of_b.end - checkpoint->next.target : 0);
}

}  // namespace slipstream
