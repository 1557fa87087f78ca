// TopicFollower: gives partitions to the fetcher of their leader, and takes them away.
#include <boost/asio/post.hpp>

#include <algorithm>
#include <map>
#include <utility>

#include "fetcher/source/subscription.h"
#include "fetcher/topic_follower.h"

namespace slipstream {

asio::awaitable<void> TopicFollower::Reconcile() {
  const ClusterMetadata& metadata = source_->metadata();
  if (!old_copies_.FindIn(metadata, source_->selection())) source_->RefreshSoon();
  co_await ReplaceOldCopies();

  const Clock::TimePoint now = config_.fetcher.clock->Now();
  names_rack_ = read_replicas_.Wanted(now);
  const AssignmentPlan plan = planner_.Plan(metadata, source_->selection(), read_replicas_, now);
  found_topics_ |= plan.found_any;
  if (!plan.settled) source_->RefreshSoon();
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
  for (std::span rest(plan.assignments); !rest.empty() && !is_stopping();) {
    const std::span part = rest.first(std::min(kAssignmentsAtOnce, rest.size()));
    rest = rest.subspan(part.size());
    log_opener_.CreateMissing(part, move_requests_.wishes());
    co_await Assign(part);
    co_await asio::post(io_, asio::use_awaitable);  // lets a signal to stop in
  }
  if (is_stopping()) co_return;
  co_await RemoveDeleted();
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
    if (is_stopping()) break;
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
asio::awaitable<void> TopicFollower::RemoveDeleted() {
  const ClusterMetadata& metadata = source_->metadata();
  MissingPartitions missing = planner_.FindMissing(metadata, config_.fetcher.clock->Now());
  if (!missing.settled) source_->RefreshSoon();
  const Clock::TimePoint look_again = config_.fetcher.clock->Now() + config_.client.metadata_max_age;
  std::erase_if(missing.deleted, [&](const TopicPartition& partition) {
    const auto topic = metadata.topics.find(partition.topic);
    // It was created again with fewer partitions.
    if (topic != metadata.topics.end() && !topic->second.partitions.empty()) return false;
    const TopicFate fate = source_->FateOf(partition.topic);
    if (fate != TopicFate::kForbidden) return fate == TopicFate::kUnsure;
    // Its fetcher or AddForbidden reports the missing permission.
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

void TopicFollower::AddForbidden() {
  for (const TopicPartition& partition : logs_.partitions()) {
    const std::string& topic = partition.topic;
    if (source_->FateOf(topic) != TopicFate::kForbidden) continue;
    if (!source_->selection().SelectsPartition(topic, partition.partition)) continue;
    PartitionCopy& copy = copies_[partition];
    if (copy.assigned && copy.progress->health.load() != PartitionHealth::kFailed)
      reporter_.Report(partition, {NoticeKind::kPartition, NoticeSeverity::kWarning,
                                   std::string(source_->Forbidden(topic).message()), "no new leader can be found"});
    if (copy.assigned) continue;
    if (const PartitionLog* const log = logs_.Find(partition)) copy.progress->Publish(*log, config_.fetcher.flush_mode);
    troubles_.OnForbidden(partition, source_->Forbidden(topic));
    found_topics_ = true;
  }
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
    if (is_stopping() || (source_->wants_refresh() && finished >= kFinishedBeforeRefresh)) break;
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
    source_->RefreshSoon();  // Reconcile then makes the future log the current one
    co_return;
  }
  const PartitionCopy& copy = found->second;
  const Assignment as_before{partition, copy.topic_id, copy.leader, copy.endpoint};
  co_await Assign(std::span(&as_before, 1));
}

}  // namespace slipstream
