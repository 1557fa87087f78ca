// FetchLane: partitions that are added, removed, or transferred between lanes.
#include <algorithm>
#include <utility>

#include "fetcher/lane/fetch_lane.h"
#include "log/base/check.h"

namespace slipstream {

void FetchLane::Add(InitialFetchState initial) {
  names_to_add_.insert(initial.partition);
  to_add_.push_back(std::move(initial));
  if (between_rounds_) ApplyCommands();
  run_.sleep.Interrupt();
}

void FetchLane::Remove(std::vector<TopicPartition> partitions, std::function<void()> removed) {
  to_remove_.push_back({std::move(partitions), std::move(removed), {}});
  if (between_rounds_) ApplyCommands();
  run_.sleep.Interrupt();
}

void FetchLane::Adopt(std::unique_ptr<FollowedPartition> partition) {
  SLIP_CHECK(!Holds(partition->name()));
  FollowedPartition& adopted = *partition;
  transfers_.Insert(std::move(partition));
  partitions_.IncludeInFetch(adopted);
  maintenance_.OnTransferred(adopted);
  // A pause after a failure is not cut short.
  if (without_work_) run_.sleep.Interrupt();
}

void FetchLane::TransferWaiting() {
  if (!between_rounds_ || run_.over() || CommandsWait()) return;  // a removal must find its partitions here
  transfers_.MarkWaitingAsLeaving();
  TransferLeaving();
}

PartitionLog* FetchLane::LogOf(const TopicPartition& partition) {
  if (FollowedPartition* const held = partitions_.Find(partition)) return &held->log();
  const auto added = std::ranges::find(to_add_, partition, &InitialFetchState::partition);
  return added == to_add_.end() ? nullptr : added->log;
}

void FetchLane::ApplyCommands() {
  for (const Fetch& fetch : fetches_) SLIP_CHECK_EQ(fetch.writes, 0u);
  for (PendingRelease& release : std::exchange(to_remove_, {})) {
    for (const TopicPartition& name : release.partitions) {
      if (names_to_add_.erase(name) > 0)
        std::erase_if(to_add_, [&](const InitialFetchState& initial) { return initial.partition == name; });
      FollowedPartition* const partition = partitions_.Find(name);
      if (partition == nullptr) continue;
      if (maintenance_.IsFlushing(partition->log())) release.flushing.push_back(&partition->log());
      Release(*partition);
    }
    if (release.flushing.empty()) {
      release.removed();
    } else {
      still_flushing_.push_back(std::move(release));
    }
  }
  names_to_add_.clear();
  for (InitialFetchState& initial : std::exchange(to_add_, {})) StartPartition(std::move(initial));
}

void FetchLane::StartPartition(InitialFetchState initial) {
  if (FollowedPartition* const present = partitions_.Find(initial.partition)) {
    if (present->fetch.current_leader_epoch == initial.leader_epoch && present->initial.topic_id == initial.topic_id &&
        !present->fetch.failed)
      return;
    Release(*present);
  }
  auto partition = std::make_unique<FollowedPartition>();
  partition->initial = std::move(initial);
  partition->fetch.current_leader_epoch = partition->initial.leader_epoch;
  partitions_.Publish(*partition);
  partitions_.Become(*partition, FetchState::kLookingUpEpoch);
  transfers_.Insert(std::move(partition));
}

void FetchLane::Release(FollowedPartition& partition) {
  maintenance_.ReleaseFromCleaner(partition.log());
  partitions_.ExcludeFromFetch(partition);
  Extract(partition);
}

std::unique_ptr<FollowedPartition> FetchLane::Extract(FollowedPartition& partition) {
  maintenance_.ReleaseDeletedFiles(partition.log());
  return transfers_.Extract(partition);
}

void FetchLane::TransferLeaving() {
  for (FollowedPartition* partition : transfers_.TakeLeaving()) siblings_->TransferPartition(Extract(*partition));
}

void FetchLane::OnFlushEnded(const TopicPartition& name, const PartitionLog* log, const absl::Status& flushed) {
  FollowedPartition* const partition = partitions_.Find(name);
  if (partition != nullptr && &partition->log() == log) maintenance_.OnFlushed(*partition, flushed);
  std::erase_if(still_flushing_, [log](PendingRelease& release) {
    std::erase(release.flushing, log);
    if (!release.flushing.empty()) return false;
    release.removed();
    return true;
  });
}

}  // namespace slipstream
