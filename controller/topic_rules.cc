#include "controller/topic_rules.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "broker/requests/create_topics_handler.h"
#include "broker/topic_name.h"
#include "controller/elections/replica_assignment.h"

namespace slipstream {
namespace {

constexpr char kMinIsr[] = "min.insync.replicas";

constexpr int32_t kPartitionsMax = 10'000;  // of a topic, as with Kafka

PartitionPlan RefusedPlan(KafkaError code, std::string why) { return {{code, std::move(why)}}; }

// A broker that has left counts as alive until its session ends, but may never return.
Racks RacksOfStaying(const ControllerContext& context) {
  Racks racks;
  for (const auto& [broker, live] : context.brokers)
    if (!context.shutting_down.contains(broker)) racks[broker] = live.rack;
  return racks;
}

PartitionPlan PlanAsWanted(const ReplicaLists& wanted, const ControllerContext& context) {
  std::vector<BrokerId> alive;
  for (const auto& [broker, live] : context.brokers) alive.push_back(broker);
  for (const std::vector<BrokerId>& replicas : wanted)
    if (ApiError error = CheckReplicas(replicas, alive); !error.ok()) return {std::move(error)};
  return {{}, wanted};
}

std::string ExplainDeletion(const std::string& topic, const ControllerContext& context) {
  std::set<BrokerId> holders;
  const auto& states = context.replica_states;
  for (auto at = states.lower_bound({{topic, 0}, BrokerId{}}); at != states.end() && at->first.partition.topic == topic;
       ++at)
    if (at->second != ReplicaState::kDeletionSuccessful && !context.DeletesLater(at->first.broker))
      holders.insert(at->first.broker);

  std::vector<BrokerId> alive, absent;
  for (const BrokerId broker : holders) (context.IsAlive(broker) ? alive : absent).push_back(broker);

  std::string text = absl::StrCat("topic ", topic, " is still being deleted");
  if (!absent.empty())
    absl::StrAppend(&text, "; broker ", PrintBrokers(absent),
                    " is absent and may still have a log of it: start that broker, with an empty log dir if its disk "
                    "is gone for good");
  if (!alive.empty())
    absl::StrAppend(&text, "; broker ", PrintBrokers(alive),
                    " has not confirmed the deletion yet: try again, and check that broker's disk if this lasts");
  return text;
}

ApiError CheckNewName(const std::string& topic, const ControllerContext& context) {
  absl::Status name = ValidateTopicName(topic);
  if (name.ok()) name = CheckMetricName(topic, context.topic_ids);
  if (!name.ok()) return {KafkaError::kInvalidTopicException, std::string(name.message())};

  if (context.being_deleted.contains(topic)) return {KafkaError::kRequestTimedOut, ExplainDeletion(topic, context)};
  if (context.topic_ids.contains(topic))
    return {KafkaError::kTopicAlreadyExists, absl::StrCat("topic ", topic, " already exists")};
  return {};
}

const std::vector<BrokerId>& TargetOf(const TopicPartition& partition, const ControllerContext& context) {
  const auto change = context.reassignments.find(partition);
  return change == context.reassignments.end() ? context.assignments.at(partition) : change->second.target;
}

TopicSettings SettingsOf(const std::string& topic, const ControllerContext& context) {
  const auto settings = context.topic_settings.find(topic);
  return settings == context.topic_settings.end() ? TopicSettings() : settings->second;
}

// Returns `plan`, or its refusal by CheckWrittenMinIsr.
PartitionPlan IfEnough(PartitionPlan plan, const TopicSettings& settings, const NewTopicDefaults& defaults) {
  for (const std::vector<BrokerId>& replicas : plan.replicas)
    if (ApiError few = CheckWrittenMinIsr(replicas.size(), settings, defaults); !few.ok()) return {std::move(few)};
  return plan;
}

}  // namespace

ApiError CheckWrittenMinIsr(size_t replicas, const TopicSettings& settings, const NewTopicDefaults& defaults) {
  int32_t min_isr = defaults.written_min_isr;
  if (const auto own = settings.find(kMinIsr); own != settings.end() && !absl::SimpleAtoi(own->second, &min_isr))
    return {};  // the check of the settings refuses that
  return CheckEnoughReplicas(static_cast<int64_t>(replicas), min_isr);
}

ApiError CheckTarget(const TopicPartition& partition, size_t replicas, const NewTopicDefaults& defaults,
                     const ControllerContext& context) {
  if (replicas == 0 || !context.assignments.contains(partition) || replicas >= context.OriginOf(partition).size())
    return {};
  return CheckWrittenMinIsr(replicas, SettingsOf(partition.topic, context), defaults);
}

ApiError CheckNewMinIsr(const std::string& topic, const TopicSettings& settings, const ControllerContext& context) {
  const auto wanted = settings.find(kMinIsr);
  if (wanted == settings.end() || wanted->second == SettingsOf(topic, context)[kMinIsr]) return {};

  for (const TopicPartition& partition : context.PartitionsOf(topic))
    if (ApiError few = CheckWrittenMinIsr(TargetOf(partition, context).size(), settings, {}); !few.ok()) return few;
  return {};
}

ApiError CheckTopicExists(const std::string& topic, const ControllerContext& context) {
  if (context.HasTopic(topic)) return {};
  return {KafkaError::kUnknownTopicOrPartition, "there is no such topic"};
}

PartitionPlan PlanTopic(const WantedTopic& topic, const NewTopicDefaults& defaults, const ControllerContext& context) {
  if (ApiError name = CheckNewName(topic.name, context); !name.ok()) return {std::move(name)};
  const absl::StatusOr<TopicConfig> config = ApplyTopicSettings(topic.settings, defaults.config);
  if (!config.ok()) return RefusedPlan(KafkaError::kInvalidConfig, std::string(config.status().message()));
  const int64_t partitions = topic.replicas.empty() ? topic.partitions : std::ssize(topic.replicas);
  if (partitions < 1 || partitions > kPartitionsMax)
    return RefusedPlan(KafkaError::kInvalidPartitions,
                       absl::StrCat(partitions, " partitions, 1 to ", kPartitionsMax, " work"));

  if (!topic.replicas.empty()) return IfEnough(PlanAsWanted(topic.replicas, context), topic.settings, defaults);

  const int16_t factor = topic.replication_factor == -1 ? defaults.replication_factor : topic.replication_factor;
  if (factor < 1)
    return RefusedPlan(KafkaError::kInvalidReplicationFactor,
                       absl::StrCat("replication factor ", factor, " is below 1"));
  if (ApiError few = CheckWrittenMinIsr(static_cast<size_t>(factor), topic.settings, defaults); !few.ok())
    return {std::move(few)};

  const Racks racks = RacksOfStaying(context);
  const std::vector<BrokerId> alive = AlternateRacks(racks);
  if (factor > std::ssize(alive)) {
    const std::string why = absl::StrCat("replication factor ", factor, ", but only ", alive.size(), " of the brokers ",
                                         alive.size() == 1 ? "is" : "are",
                                         " alive; start more brokers, or name a lower replication factor");
    return {.error = {KafkaError::kInvalidReplicationFactor, why}, .lacks_brokers = true};
  }
  return {{}, SpreadReplicas(alive, context.assignments.size(), topic.partitions, factor, racks)};
}

PartitionPlan PlanMorePartitions(const std::string& topic, int32_t count, const ReplicaLists* wanted,
                                 const NewTopicDefaults& defaults, const ControllerContext& context) {
  if (ApiError missing = CheckTopicExists(topic, context); !missing.ok()) return {std::move(missing)};
  const auto there = static_cast<int32_t>(context.PartitionsOf(topic).size());
  if (count <= there || count > kPartitionsMax)
    return RefusedPlan(
        KafkaError::kInvalidPartitions,
        absl::StrCat("the topic has ", there, " partitions and can have ", there + 1, " to ", kPartitionsMax));

  const Racks racks = RacksOfStaying(context);
  const std::vector<BrokerId> alive = AlternateRacks(racks);
  if (wanted != nullptr) {
    if (std::ssize(*wanted) == count - there)
      return IfEnough(PlanAsWanted(*wanted, context), SettingsOf(topic, context), defaults);
    return RefusedPlan(KafkaError::kInvalidReplicaAssignment,
                       absl::StrCat(count - there, " new partitions, but replica assignments for ", wanted->size()));
  }

  // A topic that is being reassigned gets the larger of its factors.
  size_t factor = 0;
  for (const TopicPartition& partition : context.PartitionsOf(topic))
    factor = std::max(factor, TargetOf(partition, context).size());
  if (ApiError few = CheckWrittenMinIsr(factor, SettingsOf(topic, context), defaults); !few.ok())
    return {std::move(few)};
  if (factor > alive.size())
    return RefusedPlan(
        KafkaError::kInvalidReplicationFactor,
        absl::StrCat("the topic has ", factor, " replicas, and only ", alive.size(), " brokers are alive"));

  // Continues the topic's own turns, so that its leaders stay balanced.
  const auto next_turn = (std::ranges::find(alive, context.OriginOf({topic, 0}).front()) - alive.begin()) + there - 1;
  return {{},
          SpreadReplicas(alive, static_cast<size_t>(next_turn), count - there, static_cast<int16_t>(factor), racks)};
}

}  // namespace slipstream
