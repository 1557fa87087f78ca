#include "fetcher/follow/assignment_planner.h"

#include <chrono>
#include <optional>
#include <utility>

#include "fetcher/follow/leader_news.h"
#include "fetcher/source/refresh_schedule.h"

namespace slipstream {
namespace {

// If its last leader is gone, LeaderWatch reports that broker with all its partitions.
bool IsNewlyLeaderless(PartitionCopy& copy, const ClusterMetadata& metadata) {
  if (copy.assigned && !metadata.brokers.contains(copy.leader.leader)) return false;
  return !std::exchange(copy.leaderless_reported, true);
}

}  // namespace

AssignmentPlan AssignmentPlanner::Plan(const ClusterMetadata& metadata, TopicSelection& topics,
                                       const ReadReplicas& read_replicas, Clock::TimePoint now) {
  AssignmentPlan plan;
  for (const auto& [name, topic] : metadata.topics) {
    if (topic.error != KafkaError::kNone || !topics.Selects(name, topic)) continue;
    for (const auto& [partition, leader] : topic.partitions) {
      if (!topics.SelectsPartition(name, partition)) continue;
      plan.found_any = true;
      Assignment assignment{{name, partition}, topic.topic_id, leader, {}};
      const std::optional<BrokerId> replica = read_replicas.For(assignment.partition, now);
      if (replica && metadata.brokers.contains(*replica)) assignment.leader.leader = *replica;
      const auto endpoint = metadata.brokers.find(assignment.leader.leader);
      if (endpoint != metadata.brokers.end())
        assignment.endpoint = endpoint->second;
      else if (IsNewlyLeaderless(copies_[assignment.partition], metadata))
        plan.without_leader.push_back(assignment.partition);
      if (IsDue(assignment, plan, now)) plan.assignments.push_back(std::move(assignment));
    }
  }
  return plan;
}

bool AssignmentPlanner::IsDue(const Assignment& assignment, AssignmentPlan& plan, Clock::TimePoint now) {
  PartitionCopy& copy = copies_[assignment.partition];
  // Without a leader, the fetcher that has the partition goes on trying the last one.
  if (assignment.endpoint.host.empty()) {
    plan.settled = false;
    return false;
  }
  if (std::exchange(copy.leaderless_reported, false)) plan.with_leader_again.push_back(assignment.partition);
  const OldCopies::Topic* const old = old_copies_.InTheWayOf(assignment.partition, assignment.topic_id);
  if (old != nullptr && !old_copies_.Confirmed(*old)) return false;
  if (!copy.assigned || copy.topic_id != assignment.topic_id) return true;
  if (copy.new_topic_id == NewTopicId::kDue) return true;
  // Without topic ids, a leader epoch that stays lower is all that shows a topic that was created again.
  if (assignment.topic_id.IsZero() && assignment.leader.leader_epoch < copy.leader.leader_epoch) {
    plan.settled = false;
    copy.lower_epoch.Add(now);
    return copy.lower_epoch.Confirmed(now, kNewTopicMin);
  }
  copy.lower_epoch = {};
  return IsNews({copy.leader, copy.endpoint}, {assignment.leader, assignment.endpoint});
}

MissingPartitions AssignmentPlanner::FindMissing(const ClusterMetadata& metadata, Clock::TimePoint now) {
  constexpr std::chrono::seconds kMissingMin{1};
  MissingPartitions missing;
  for (auto& [partition, copy] : copies_) {
    if (metadata.LeaderOf(partition)) {
      copy.missing = {};
      continue;
    }
    if (now < copy.hidden_until) continue;
    copy.missing.Add(now);
    if (copy.missing.Confirmed(now, kMissingMin)) missing.deleted.push_back(partition);
    missing.settled = false;
  }
  return missing;
}

}  // namespace slipstream
