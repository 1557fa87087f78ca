// TopicFollower: gives partitions to the fetcher of their leader, and takes them away.
#include <boost/asio/post.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "fetcher/client/missing_topics.h"
#include "fetcher/topic_follower.h"

namespace slipstream {

asio::awaitable<void> TopicFollower::Reconcile() {
  const ClusterMetadata metadata = cluster_.metadata();  // a copy: it may change while partitions are handed over
  topics_.CheckMissedPatterns(metadata);
  if (!old_copies_.FindIn(metadata, topics_)) refreshes_.Want();
  co_await ReplaceOldCopies();

  const Clock::TimePoint now = config_.fetcher.clock->Now();
  names_rack_ = read_replicas_.Wanted(now);
  const AssignmentPlan plan = planner_.Plan(metadata, topics_, read_replicas_, now);
  found_topics_ |= plan.found_any;
  if (!plan.settled) refreshes_.Want();
  for (const TopicPartition& partition : plan.without_leader)
    reporter_.Report(
        partition, {NoticeKind::kPartition, NoticeSeverity::kWarning, "has no leader at the moment, waiting for one"});
  for (const TopicPartition& partition : plan.with_leader_again)
    reporter_.Report(partition, {NoticeKind::kPartition, NoticeSeverity::kInfo, "has a leader again"});

  std::vector<TopicPartition> partitions, fetched;
  for (const Assignment& assignment : plan.assignments) {
    partitions.push_back(assignment.partition);
    if (copies_[assignment.partition].assigned) fetched.push_back(assignment.partition);
  }
  if (!fetched.empty()) co_await fetchers_.Remove(std::move(fetched));  // all at once: it may be thousands
  // Only now: a first try with a wrong address or topic must not tie the log dirs to that cluster.
  if (!plan.assignments.empty()) EndIfError(logs_.WriteIdentity());
  // The logs of one part are created together, and are fetched while those of the next are created.
  constexpr size_t kAssignmentsAtOnce = 1000;
  for (std::span rest(plan.assignments); !rest.empty() && !stopping_;) {
    const std::span part = rest.first(std::min(kAssignmentsAtOnce, rest.size()));
    rest = rest.subspan(part.size());
    log_opener_.CreateMissing(part, move_requests_.wishes());
    co_await Assign(part);
    co_await asio::post(io_, asio::use_awaitable);  // lets a signal to stop in
  }
  if (stopping_) co_return;
  co_await RemoveDeleted(metadata);
  move_requests_.CheckLater(std::move(partitions));
}

// When this returns, the replaced partitions are no longer followed: the next plan finds them as new.
asio::awaitable<void> TopicFollower::ReplaceOldCopies() {
  const std::map<TopicPartition, absl::Status> old = old_copies_.ToReplace(copies_);
  if (old.empty()) co_return;
  std::vector<TopicPartition> assigned;
  for (const auto& [partition, why] : old) {
    const auto copy = copies_.find(partition);
    if (copy != copies_.end() && std::exchange(copy->second.assigned, false)) assigned.push_back(partition);
  }
  if (!assigned.empty()) co_await fetchers_.Remove(std::move(assigned));
  for (const auto& [partition, why] : old) co_await moves_.Cancel(partition);
  replacing_ = true;
  for (const auto& [partition, why] : old) {
    if (stopping_) break;
    const absl::Status removed = old_copies_.Remove(partition, why);
    if (removed.ok()) {
      copies_.erase(partition);
    } else if (const auto copy = copies_.find(partition); copy != copies_.end()) {
      copy->second.gap = absl::OkStatus();
      OnLogNotOpened(partition, removed);
    }
    co_await asio::post(io_, asio::use_awaitable);  // lets a signal to stop in
  }
  replacing_ = false;  // no co_await from here on, until the next plan has them
  old_copies_.ForgetRemoved();
}

asio::awaitable<void> TopicFollower::Assign(std::span<const Assignment> assignments) {
  OpenedPartitions opened = log_opener_.Open(assignments);
  for (const auto& [partition, why] : opened.failed) OnLogNotOpened(partition, why);
  for (const auto& [leader, partitions] : opened.by_leader)
    for (const InitialFetchState& initial : partitions)
      if (!initial.log->begun()) keys_.OnNewCopy(initial.partition);
  for (auto& [leader, partitions] : opened.by_leader)
    co_await fetchers_.Add(leader.first, leader.second, std::move(partitions));
}

// Stops fetching partitions that the cluster no longer has. Their copies stay.
asio::awaitable<void> TopicFollower::RemoveDeleted(const ClusterMetadata& metadata) {
  MissingPartitions missing = planner_.FindMissing(metadata, config_.fetcher.clock->Now());
  if (!missing.settled) refreshes_.Want();
  std::set<std::string> topics;
  for (const auto& [partition, copy] : copies_) {
    const auto topic = metadata.topics.find(partition.topic);
    if (topic == metadata.topics.end() || topic->second.partitions.empty()) topics.insert(partition.topic);
  }
  missing_topics_->Watch(topics);
  const Clock::TimePoint look_again = config_.fetcher.clock->Now() + config_.client.metadata_max_age;
  std::erase_if(missing.deleted, [&](const TopicPartition& partition) {
    if (!topics.contains(partition.topic)) return false;  // it was created again with fewer partitions
    const TopicFate fate = missing_topics_->FateOf(partition.topic);
    if (fate != TopicFate::kForbidden) return fate == TopicFate::kUnsure;
    // Its fetcher reports the missing permission.
    PartitionCopy& copy = copies_.at(partition);
    copy.missing = {};
    copy.hidden_until = look_again;
    return true;
  });
  for (const TopicPartition& partition : missing.deleted) {
    const auto copy = copies_.find(partition);
    troubles_.OnDeleted(partition, copy->second, until_caught_up_);
    copies_.erase(copy);
  }
  if (!missing.deleted.empty()) co_await fetchers_.Remove(std::move(missing.deleted));
}

std::chrono::nanoseconds TopicFollower::UntilMovesAreDue(std::chrono::nanoseconds at_most) const {
  constexpr std::chrono::nanoseconds kBetweenTurns = std::chrono::milliseconds(50);
  return moves_.size() > 0 ? std::min(at_most, kBetweenTurns) : at_most;
}

// Moves go on between two refreshes of the metadata, so that nothing else hands a partition from one thread to another.
asio::awaitable<void> TopicFollower::TendMoves() {
  co_await move_requests_.Send();
  if (moves_.size() == 0) co_return;
  co_await moves_.Tend();
  // A refresh that is wanted does not wait until all are finished. They do not wait until none is wanted either: a
  // partition may be without a leader for days.
  constexpr size_t kFinishedBeforeRefresh = 16;
  size_t finished = 0;
  for (const TopicPartition& partition : moves_.Ready()) {
    if (stopping_ || (refreshes_.wanted() && finished >= kFinishedBeforeRefresh)) break;
    co_await FinishMove(partition);
    ++finished;
  }
}

asio::awaitable<void> TopicFollower::FinishMove(TopicPartition partition) {
  const auto found = copies_.find(partition);
  const bool assigned = found != copies_.end() && found->second.assigned;
  if (assigned) {
    std::vector<TopicPartition> names{partition};
    co_await fetchers_.Remove(std::move(names));
    found->second.assigned = false;  // nothing has changed copies_ meanwhile
  }
  co_await moves_.Finish(partition);
  if (!assigned) co_return;
  if (logs_.Find(partition) == nullptr) {
    refreshes_.Want();  // Reconcile then makes the future log the current one
    co_return;
  }
  const PartitionCopy& copy = found->second;
  const Assignment as_before{partition, copy.topic_id, copy.leader, copy.endpoint};
  co_await Assign(std::span(&as_before, 1));
}

}  // namespace slipstream
