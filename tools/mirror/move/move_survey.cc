#include "tools/mirror/move/move_survey.h"
#include "tools/copies/notes/topic_note.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "audit/group_members.h"
#include "audit/judge.h"
#include "audit/report_text.h"
#include "fetcher/client/partition_reader.h"
#include "log/base/async_event.h"
#include "log/base/status.h"
#include "session/admin/ask_at_once.h"
#include "session/client/retries.h"
#include "session/wire/error_status.h"
#include "tools/mirror/group_rules.h"
#include "tools/mirror/move/move_steps.h"
#include "tools/mirror/move/returning_offsets.h"
#include "tools/mirror/plan/target_trial.h"
#include "tools/mirror/topics/topic_sync.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kMoveSurveyMax{30};
constexpr RetryLimit kMoveSurveyTries{.tries = 2};
constexpr std::chrono::seconds kSourceSilence{3};  // a source without a record for this long has no producers

// Also replaces `metadata`, which is that of `cluster`.
Admin::Result<MetadataResponse> ReadReplicasAndRacks(Admin& cluster, ClusterMetadata& metadata) {
  absl::Status asked = absl::UnavailableError("no broker is alive");
  const std::vector<BrokerId> brokers = cluster.LiveBrokers();
  const MetadataRequest all_topics;
  MetadataResponse response;
  for (size_t i = 0; i < brokers.size() && !asked.ok(); ++i)
    asked = co_await CallVia(cluster.ConnectTo(brokers[i]), all_topics, response);
  if (!asked.ok()) co_return asked;

  metadata = ClusterMetadata::From(response);
  co_return response;
}

// Kafka refuses all questions about ACLs to a login that lacks DESCRIBE on the cluster.
bool LacksClusterDescribe(const absl::Status& refusal) {
  return KafkaErrorOf(refusal) == KafkaError::kClusterAuthorizationFailed;
}

absl::Status ExplainAclRefusal(const absl::Status& refusal, absl::string_view side) {
  if (!LacksClusterDescribe(refusal)) return refusal;
  return absl::PermissionDeniedError(absl::StrCat("no DESCRIBE on the ", side, " cluster"));
}

Admin::Result<AclsOfCluster> ReadAclsOfCluster(Admin& cluster, const char* side) {
  absl::StatusOr<std::vector<DescribeAclsResource>> acls = co_await cluster.DescribeAcls(AclResourceType::kAny);
  if (absl::IsUnimplemented(acls.status())) co_return AclsOfCluster();
  if (!acls.ok()) co_return ExplainAclRefusal(acls.status(), side);
  co_return AclsOfCluster(*std::move(acls));
}

bool HasBegunLate(const TopicFacts& topic) {
  return std::ranges::any_of(topic.source->partitions, [&topic](const auto& partition) {
    const auto note = topic.notes.find(partition.first);
    if (note == topic.notes.end() || note->second.start_excuse != "--start-at" || !partition.second.ok()) return false;
    return note->second.origin().source > partition.second->start;
  });
}

bool RenamesTopics(const MirrorConfig& config) { return config.names.has_rules() || !config.names.prefix().empty(); }

// One call of SurveyMove.
class MoveSurvey {
 public:
  MoveSurvey(TaskGroup& owner, const MirrorConfig& config, ClusterMetadata source, ClusterMetadata target,
             MoveFacts& facts)
      : tasks_(owner),
        config_(config),
        facts_(facts),
        source_metadata_(std::move(source)),
        target_metadata_(std::move(target)),
        source_(tasks_, config.source.client, source_metadata_, "source"),
        target_(tasks_, config.target.client, target_metadata_, "target"),
        source_reader_(tasks_, config.source.client, source_metadata_, "source"),
        target_reader_(tasks_, config.target.client, target_metadata_, "target") {}

  asio::awaitable<void> Run() {
    tasks_.Spawn(CancelWhenLate());
    const Retries::Step ask = [this] { return AskAll(); };
    Retries retries(tasks_, kMoveSurveyTries);
    (co_await retries.Persist(ask)).IgnoreError();  // `unchecked` has each error
    tasks_.Cancel();
    co_await tasks_.WaitForAll();
  }

 private:
  struct Question {
    asio::awaitable<absl::Status> (MoveSurvey::*ask)();
    const char *subject, *tool, *arguments;  // how an administrator asks it
  };

  asio::awaitable<void> CancelWhenLate() {
    InterruptibleSleep pause(tasks_);
    co_await pause.For(kMoveSurveyMax);
    tasks_.Cancel();
  }

  // Returns an error if another try may find out more.
  asio::awaitable<absl::Status> AskAll() {
    static constexpr Question kFirst = {&MoveSurvey::AskReplicas, "replicas", "topics", "--describe"};
    static constexpr Question kOthers[] = {
        {&MoveSurvey::AskSettings, "other settings", "configs", "--describe --entity-type topics"},
        {&MoveSurvey::AskAcls, "ACLs", "acls", "--list"},
        {&MoveSurvey::AskGroups, "running consumers", "consumer-groups", "--list --state"},
        {&MoveSurvey::AskForHiddenGroups, "groups that this login cannot see", "consumer-groups", "--list"},
        {&MoveSurvey::AskProducers, "running producers", "get-offsets", "--exclude-internal-topics"}};

    facts_.unchecked.clear();
    absl::Status result = co_await Ask(kFirst);  // it finds the leaders
    const auto ask = [this](const Question& question) { return Ask(question); };
    std::vector<Question> others(std::begin(kOthers), std::end(kOthers));
    if (facts_.topics.empty())  // only readers of copies can move
      std::erase_if(others, [](const Question& question) { return question.ask != &MoveSurvey::AskGroups; });
    const absl::Status rest = co_await AskAtOnce(tasks_.io(), std::move(others), ask);
    result.Update(rest);
    std::ranges::sort(facts_.unchecked, {}, &MoveStep::text);
    co_return result;
  }

  asio::awaitable<absl::Status> Ask(Question question) {
    const absl::Status asked = co_await std::invoke(question.ask, this);
    if (asked.ok()) co_return asked;

    MoveStep& step = facts_.unchecked.emplace_back();
    step.cause = kNotCheckedStep;
    const absl::string_view why = tasks_.cancelled() ? "a cluster did not respond in time" : asked.message();
    step.unchecked = absl::StrCat(question.subject, " (", why, ")");
    step.text = absl::StrCat(kNotCheckedPrefix, step.unchecked);
    step.commands.push_back(facts_.source.Call(question.tool, question.arguments));
    step.commands.push_back(facts_.target.Call(question.tool, question.arguments));
    step.is_manual = true;
    co_return IsRetriable(asked) ? asked : absl::OkStatus();
  }

  asio::awaitable<absl::Status> AskReplicas() {
    SLIP_CO_ASSIGN_OR_RETURN(const MetadataResponse here, co_await ReadReplicasAndRacks(source_, source_metadata_));
    SLIP_CO_ASSIGN_OR_RETURN(const MetadataResponse there, co_await ReadReplicasAndRacks(target_, target_metadata_));
    TakeReplicas(here, there);

    const auto is_missing = [](const auto& topic) { return topic.second.copy_replicas.empty(); };
    if (facts_.racks.empty() || std::ranges::none_of(facts_.topics, is_missing)) co_return absl::OkStatus();
    facts_.has_chosen_replicas = config_.replication_factor > 0;
    facts_.new_replicas = co_await AskNewReplicas();
    co_return absl::OkStatus();
  }

  void TakeReplicas(const MetadataResponse& source, const MetadataResponse& target) {
    const auto count = [](const MetadataResponsePartition& partition) { return partition.replica_nodes.size(); };
    for (const MetadataResponseTopic& each : source.topics)
      if (const auto topic = facts_.topics.find(each.name.value_or(""));
          topic != facts_.topics.end() && !each.partitions.empty())
        topic->second.source_replicas = count(*std::ranges::min_element(each.partitions, {}, count));

    std::map<std::string, MovingTopic*> copies;
    for (auto& [name, topic] : facts_.topics) copies[topic.copy_name] = &topic;
    for (const MetadataResponseTopic& each : target.topics) {
      const auto copy = copies.find(each.name.value_or(""));
      if (copy == copies.end()) continue;
      for (const MetadataResponsePartition& partition : each.partitions) {
        copy->second->copy_replicas[partition.partition_index] = partition.replica_nodes;
        if (copy->second->is_linked) facts_.links.insert(partition.leader_id);
      }
    }

    facts_.racks.clear();
    for (const MetadataResponseBroker& broker : target.brokers)
      if (!facts_.links.contains(broker.node_id)) facts_.racks[broker.node_id] = broker.rack.value_or("");
  }

  // Returns the number of brokers if the target hides its default, since a topic gets no more replicas than that.
  asio::awaitable<size_t> AskNewReplicas() {
    if (config_.replication_factor > 0) co_return static_cast<size_t>(config_.replication_factor);
    const std::vector<std::string> names(1, "default.replication.factor");
    const auto values = co_await target_.DescribeBroker(facts_.racks.begin()->first, names);
    size_t replicas = 0;
    const bool is_shown =
        values.ok() && values->contains(names[0]) && absl::SimpleAtoi(values->at(names[0]), &replicas);
    co_return is_shown ? replicas : facts_.racks.size();
  }

  // The audit, or the plan of `doctor`, names the topics whose settings a cluster hides.
  asio::awaitable<absl::Status> AskSettings() {
    std::vector<std::string> names, copies;
    for (const auto& [name, topic] : facts_.topics) {
      if (topic.source_settings || topic.is_linked) continue;
      names.push_back(name);
      copies.push_back(topic.copy_name);
    }
    SLIP_CO_ASSIGN_OR_RETURN(SettingsByTopic here, co_await ReadSettingsAtOnce(tasks_.io(), source_, names));
    SLIP_CO_ASSIGN_OR_RETURN(SettingsByTopic there, co_await ReadSettingsAtOnce(tasks_.io(), target_, copies));
    SLIP_CO_ASSIGN_OR_RETURN(const NotesByTopic notes, co_await ReadTopicNotes(source_, /*only_listed=*/true));
    for (auto& [name, topic] : facts_.topics) {
      const auto note = notes.find(name);
      if (note != notes.end() && note->second.origins.contains(target_metadata_.cluster_id))
        topic.given_to_standby = note->second.given;
      if (here.contains(name)) topic.source_settings = std::move(here.at(name));
      if (there.contains(topic.copy_name)) topic.copy_settings = std::move(there.at(topic.copy_name));
    }
    co_return absl::OkStatus();
  }

  asio::awaitable<absl::Status> AskAcls() {
    SLIP_CO_ASSIGN_OR_RETURN(AclsOfCluster there, co_await ReadAclsOfCluster(target_, "target"));
    if (!there) co_return absl::OkStatus();
    SLIP_CO_ASSIGN_OR_RETURN(facts_.source_acls, co_await ReadAclsOfCluster(source_, "source"));
    facts_.target_acls = std::move(there);
    co_return absl::OkStatus();
  }

  // A group that nobody has selected may be the forgotten application, so all readers of the topics count.
  asio::awaitable<absl::Status> AskGroups() {
    const Admin::GroupFilter is_of_consumers = [](const ListedGroup& group) { return MayBeCopied(group); };
    std::set<std::string> names;
    GroupsWithOffsets found = co_await source_.ReadGroups(is_of_consumers, names);
    if (absl::IsUnimplemented(found.incomplete)) co_return absl::OkStatus();

    TopicOwners copies;
    if (RenamesTopics(config_) && !found.groups.empty()) {
      SLIP_CO_ASSIGN_OR_RETURN(copies, co_await FindCopiesOfTarget(source_, target_metadata_, facts_));
    }

    // A copy of a selected topic counts as that topic.
    const auto is_selected = [this](const std::string& name) { return IsWanted(name, config_).value_or(false); };
    const auto is_copy = [&](const FetchedOffsetsOfTopic& topic) { return copies.contains(topic.name); };
    const auto moves = [&](const FetchedOffsetsOfTopic& topic) {
      return facts_.topics.contains(topic.name) ||
             (is_copy(topic) && (is_selected(topic.name) || is_selected(copies.at(topic.name))));
    };
    std::erase_if(found.groups,
                  [&](const FetchedOffsetsOfGroup& group) { return std::ranges::none_of(group.topics, moves); });
    for (const FetchedOffsetsOfGroup& group : found.groups) facts_.groups.try_emplace(group.group_id);
    for (const auto& [name, group] : facts_.groups) names.insert(name);
    SLIP_CO_ASSIGN_OR_RETURN(const std::set<std::string> running, co_await FindGroupsWithMembers(source_, names));
    for (auto& [name, group] : facts_.groups) group.has_members = running.contains(name);

    std::erase_if(found.groups, [&](const FetchedOffsetsOfGroup& group) {
      return std::ranges::none_of(group.topics, is_copy) ||
             !IsCopiedGroup({.group_id = group.group_id}, config_).value_or(false);
    });
    if (found.groups.empty()) co_return found.incomplete;

    SLIP_CO_RETURN_IF_ERROR(
        co_await AddReturningOffsets(source_, target_, target_reader_, copies, found.groups, facts_));
    co_return found.incomplete;
  }

  // Without DESCRIBE on the cluster, Kafka lists only the groups that the login may describe, and reports no error.
  asio::awaitable<absl::Status> AskForHiddenGroups() {
    const auto acls = co_await source_.DescribeAcls(AclResourceType::kCluster);
    const bool may_hide = LacksClusterDescribe(acls.status()) || IsRetriable(acls.status());
    co_return may_hide ? ExplainAclRefusal(acls.status(), "source") : absl::OkStatus();
  }

  // Reads the source's ends twice. Producers of a topic without a copy need not stop yet.
  asio::awaitable<absl::Status> AskProducers() {
    std::vector<TopicPartition> partitions;
    for (const auto& [name, topic] : facts_.topics) {
      const auto listed = source_metadata_.topics.find(name);
      const bool has_copy = !topic.copy_replicas.empty() || !topic.source_ends.empty();
      if (listed == source_metadata_.topics.end() || !has_copy) continue;
      for (const auto& [index, leader] : listed->second.partitions) partitions.push_back({name, index});
    }

    absl::Status result = co_await CompareEnds(partitions);
    if (facts_.is_incomplete) co_return result;
    const bool is_silent = co_await HasOnlyOldRecords(partitions);
    if (is_silent) co_return result;

    InterruptibleSleep pause(tasks_);
    co_await pause.For(kSourceSilence);
    const absl::Status again = co_await CompareEnds(partitions);
    result.Update(again);
    co_return result;
  }

  // Compares each end with the first one that was read for its partition.
  asio::awaitable<absl::Status> CompareEnds(std::vector<TopicPartition> partitions) {
    const PartitionReader::Offsets ends = co_await source_reader_.EndsOf(std::move(partitions));
    absl::Status result;
    for (const auto& [partition, end] : ends) {
      result.Update(end.status());
      if (!end.ok()) continue;
      MovingTopic& topic = facts_.topics.at(partition.topic);
      const Offset first = topic.source_ends.try_emplace(partition.partition, *end).first->second;
      topic.is_growing = topic.is_growing || *end > first;
    }
    co_return result;
  }

  // Searches by time, because brokers before Kafka 3.0 do not know their newest timestamp.
  asio::awaitable<bool> HasOnlyOldRecords(std::vector<TopicPartition> partitions) {
    std::vector<OffsetQuery> queries;
    queries.reserve(partitions.size());
    for (TopicPartition& partition : partitions) queries.push_back({std::move(partition), LeaderEpoch{-1}});

    const auto since = std::chrono::system_clock::now().time_since_epoch() - kSourceSilence;
    const Timestamp oldest{std::chrono::duration_cast<std::chrono::milliseconds>(since).count()};
    const PartitionReader::Answers found = co_await source_reader_.ListOffsets(std::move(queries), oldest);
    co_return std::ranges::all_of(found,
                                  [](const auto& each) { return each.second.ok() && each.second->offset < Offset{0}; });
  }

  TaskGroup tasks_;
  const MirrorConfig& config_;
  MoveFacts& facts_;
  ClusterMetadata source_metadata_, target_metadata_;
  Admin source_, target_;
  PartitionReader source_reader_, target_reader_;
};

}  // namespace

MoveFacts MoveFactsOf(const AuditFacts& audit, const MirrorConfig& config) {
  MoveFacts facts;
  facts.source = KafkaTools("source", config.source.bootstrap, config.source.client);
  facts.target = KafkaTools("target", config.target.bootstrap, config.target.client);
  for (const auto& [name, value] : config.setting_rules.of_target) facts.chosen_settings.insert(name);
  facts.is_incomplete = !audit.topics.empty() && !Judge(audit, RefusedChecks::kSkip).holds();

  for (const TopicFacts& topic : audit.topics) {
    if (!topic.excuse.empty() || !topic.source.ok() || !topic.copy.ok()) continue;
    MovingTopic& moving = facts.topics[topic.name];
    moving = {.copy_name = topic.copy_name, .began_late = HasBegunLate(topic)};
    for (const auto& [index, ends] : topic.source->partitions)
      if (ends.ok()) moving.source_ends[index] = ends->end;
  }

  for (const GroupFacts& group : audit.groups) {
    if (!group.excuse.empty() || !group.offsets.ok()) continue;
    if (std::ranges::all_of(*group.offsets, &AuditedOffset::is_leftover)) continue;  // it has none at the source

    int64_t& repeated = facts.groups[group.name].repeated;
    for (const AuditedOffset& offset : *group.offsets)
      if (offset.is_copied && offset.copy >= offset.place.lowest && offset.copy < offset.place.highest)
        repeated += offset.place.highest - *offset.copy;
  }
  return facts;
}

asio::awaitable<std::vector<MoveStep>> SurveyMove(TaskGroup& owner, const MirrorConfig& config, ClusterMetadata source,
                                                  ClusterMetadata target, MoveFacts facts) {
  if (facts.topics.empty() && !RenamesTopics(config)) co_return std::vector<MoveStep>();
  MoveSurvey survey(owner, config, std::move(source), std::move(target), facts);
  co_await survey.Run();
  co_return ListMoveSteps(facts);
}

}  // namespace slipstream
