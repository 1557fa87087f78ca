#include "controller/reassignments.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>

#include <utility>

#include "controller/elections/eligible_replicas.h"
#include "controller/elections/replica_assignment.h"

namespace slipstream {

ApiError Reassignments::Check(const TopicPartition& partition, const Reassignment& change) const {
  constexpr KafkaError kInvalid = KafkaError::kInvalidReplicaAssignment;
  std::vector<BrokerId> known = change.origin;  // those may be dead
  for (const auto& [broker, live] : context_.brokers) known.push_back(broker);
  if (ApiError target = CheckReplicas(change.target, known); !target.ok()) return target;
  for (const BrokerId broker : change.Adding()) {
    if (context_.unassigned.contains({partition, broker}))
      return {kInvalid, absl::StrCat("broker ", broker.value, " is still deleting its old replica; try again later")};
  }
  const auto leadership = context_.leadership.find(partition);
  if (leadership == context_.leadership.end()) return {};
  const std::vector<BrokerId> replicas = change.All();
  const BrokerId leader = leadership->second.leader;
  const bool loses_leader =
      (context_.IsAlive(leader) || context_.awaited.contains(leader)) && !absl::c_linear_search(replicas, leader);
  const bool has_in_sync = Without(leadership->second.isr, replicas) != leadership->second.isr;
  if (!has_in_sync ||
      (loses_leader && !Elect(Election::kReassignment, partition, replicas, leadership->second, context_).has_value()))
    return {kInvalid, "none of these replicas is alive and in sync, so none could lead"};
  return CheckDropped(partition, replicas, leadership->second);
}

// A change of plan deletes the replicas that were being added. One of them may have the only whole log by now.
ApiError Reassignments::CheckDropped(const TopicPartition& partition, const std::vector<BrokerId>& staying,
                                     const Leadership& led) const {
  const auto is_sound = [&](BrokerId broker) {
    return Contains(led.isr, broker) && !context_.HasDamage({partition, broker}) &&
           !context_.unreported.contains(broker);
  };
  const std::vector<BrokerId> dropped = Without(context_.assignments.at(partition), staying);
  if (dropped.empty() || std::ranges::any_of(staying, is_sound)) return {};
  return {KafkaError::kInvalidReplicaAssignment,
          absl::StrCat("that would delete the replicas on brokers ", PrintBrokers(dropped),
                       ", and no other in-sync replica is known to be free of damage; keep them until the repair")};
}

ApiError Reassignments::Begin(const TopicPartition& partition, const std::vector<BrokerId>& target) {
  if (!context_.assignments.contains(partition) || context_.being_deleted.contains(partition.topic))
    return {KafkaError::kUnknownTopicOrPartition, "there is no such partition"};
  const Reassignment change{.origin = context_.OriginOf(partition), .target = target};
  ApiError checked = Check(partition, change);
  if (checked.ok()) Apply(partition, change);
  return checked;
}

ApiError Reassignments::Cancel(const TopicPartition& partition) {
  const auto ongoing = context_.reassignments.find(partition);
  if (ongoing != context_.reassignments.end()) return Begin(partition, std::vector<BrokerId>(ongoing->second.origin));
  if (context_.assignments.contains(partition))
    return {KafkaError::kNoReassignmentInProgress, "its replicas are not being changed"};
  return {KafkaError::kUnknownTopicOrPartition, "there is no such partition"};
}

void Reassignments::Apply(const TopicPartition& partition, const Reassignment& change) {
  std::vector<BrokerId>& replicas = context_.assignments[partition];
  const std::vector<BrokerId> dropped = Without(replicas, change.All());  // were being added until now
  replicas = change.All();
  waits_.erase(partition);
  if (change.IsOnlyOrder()) {
    context_.reassignments.erase(partition);
  } else {
    context_.reassignments[partition] = change;
  }
  partitions_.BeginEpoch(partition);
  std::vector<Replica> added;
  for (const BrokerId broker : change.Adding())
    if (context_.StateOf(Replica{partition, broker}) == ReplicaState::kNonExistent)
      added.push_back({partition, broker});
  replicas_.Change(added, ReplicaState::kNew);
  Remove(partition, dropped);
  Advance(partition);
}

void Reassignments::Advance(const TopicPartition& partition) {
  const auto ongoing = context_.reassignments.find(partition);
  const auto leadership = context_.leadership.find(partition);
  if (ongoing == context_.reassignments.end() || leadership == context_.leadership.end()) return;
  const Reassignment change = ongoing->second;
  const bool is_done =
      MayEndReassignment(change, leadership->second) &&
      Elect(Election::kReassignment, partition, change.target, leadership->second, context_).has_value();
  if (!is_done || AwaitsSoundTarget(partition, change) || AwaitsScrub(partition, change)) return;
  if (AwaitsTable(partition, change)) return;
  std::vector<Replica> added;
  for (const BrokerId broker : change.Adding())
    if (context_.StateOf(Replica{partition, broker}) == ReplicaState::kNew) added.push_back({partition, broker});
  replicas_.Change(added, ReplicaState::kOnline);
  context_.assignments[partition] = change.target;
  context_.reassignments.erase(partition);
  partitions_.BeginEpoch(partition);
  Remove(partition, change.Removing());
}

// The end deletes replicas, which may have the only whole log.
bool Reassignments::AwaitsSoundTarget(const TopicPartition& partition, const Reassignment& change) {
  for (const BrokerId broker : change.target) {
    const bool has_damage = context_.HasDamage({partition, broker});
    if (!has_damage && !context_.unreported.contains(broker)) continue;
    const bool reports_soon = !has_damage && (context_.IsAlive(broker) || context_.awaited.contains(broker));
    if (reports_soon) return true;

    const std::string why = absl::StrCat(
        "the reassignment of ", partition.ToString(), " waits for broker ", broker.value,
        has_damage ? ", whose log is damaged. Repair that log" : ", whose log may be damaged. Start that broker",
        ", or leave the broker out of the new replicas");
    if (std::exchange(waits_[partition], why) != why) log_.refused(why);
    return true;
  }
  waits_.erase(partition);
  return false;
}

// Damage that nobody has met yet counts too. A broker of an earlier release cannot be asked.
bool Reassignments::AwaitsScrub(const TopicPartition& partition, const Reassignment& change) const {
  const Leadership& led = context_.leadership.at(partition);
  const auto vouches = [&](BrokerId broker) {
    if (!Contains(led.isr, broker)) return false;
    const auto health = context_.health.find(broker);
    if (health == context_.health.end() || !health->second.scrubbed) return true;
    const auto scrubbed = health->second.scrubbed->find(partition);
    return scrubbed != health->second.scrubbed->end() && scrubbed->second == led.leader_epoch;
  };
  const std::vector<BrokerId> to_scrub = change.ToScrub();
  return !to_scrub.empty() && std::ranges::none_of(to_scrub, vouches);
}

bool Reassignments::AwaitsTable(const TopicPartition& partition, const Reassignment& change) const {
  const auto serves = [&](BrokerId broker) {
    const auto health = context_.health.find(broker);
    const bool lacks_table = health != context_.health.end() && health->second.without_table.contains(partition);
    return !lacks_table && Contains(context_.leadership.at(partition).isr, broker);
  };
  return std::ranges::none_of(change.target, serves) && std::ranges::any_of(change.Removing(), serves);
}

void Reassignments::AdvanceAll() {
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, change] : context_.reassignments) partitions.push_back(partition);
  for (const TopicPartition& partition : partitions) Advance(partition);
}

void Reassignments::Remove(const TopicPartition& partition, const std::vector<BrokerId>& brokers) {
  for (const BrokerId broker : brokers) {
    const Replica replica{partition, broker};
    context_.unassigned.insert(replica);
    replicas_.Change({replica}, ReplicaState::kOffline);
    replicas_.Change({replica},
                     context_.IsAlive(broker) ? ReplicaState::kDeletionStarted : ReplicaState::kDeletionIneligible);
  }
}

void Reassignments::DeleteOn(BrokerId broker) {
  for (const Replica& replica : context_.unassigned) {
    if (replica.broker != broker) continue;
    replicas_.Change({replica}, ReplicaState::kOffline);
    replicas_.Change({replica}, ReplicaState::kDeletionStarted);
  }
}

}  // namespace slipstream
