#include "fetcher/lane/lane_transfers.h"

#include <utility>

namespace slipstream {

void LaneTransfers::Insert(std::unique_ptr<FollowedPartition> partition) {
  if (kind_ == LaneKind::kTail) by_activity_.Insert(*partition, clock_.Now());
  partition->lane = kind_;
  PartitionProgress& progress = *partition->initial.progress;
  partitions_.Insert(std::move(partition));
  progress.is_in_bulk_lane = kind_ == LaneKind::kBulk;
}

std::unique_ptr<FollowedPartition> LaneTransfers::Extract(FollowedPartition& partition) {
  std::erase(leaving_, &partition);
  if (std::exchange(partition.is_acknowledging, false)) std::erase(acknowledging_, &partition);
  if (kind_ == LaneKind::kTail) by_activity_.Erase(partition);
  return partitions_.Extract(partition);
}

void LaneTransfers::ChooseLane(FollowedPartition& partition, const LaneEvidence& seen) {
  if (siblings_ == nullptr) return;
  if (seen.response_bytes > 0 && kind_ == LaneKind::kTail) by_activity_.NoteRecords(partition, clock_.Now());
  const LaneKind to = LaneFor(kind_, seen);
  if (to == kind_) return;
  const bool would_wait =
      is_replica_ && kind_ == LaneKind::kIdle && to == LaneKind::kTail && siblings_->TailIsFetching();
  if (would_wait && !std::exchange(partition.is_acknowledging, true)) return awakened_.push_back(&partition);
  Leave(partition, to);
}

void LaneTransfers::Leave(FollowedPartition& partition, LaneKind to) {
  partition.lane = to;
  partitions_.ExcludeFromFetch(partition);
  leaving_.push_back(&partition);
}

void LaneTransfers::OnResponseProcessed() {
  if (siblings_ == nullptr) return;
  if (kind_ == LaneKind::kTail) SendQuietToIdle();
  if (kind_ != LaneKind::kIdle) return;
  SendAcknowledgedToTail();
  acknowledging_.swap(awakened_);
  if (!Acknowledges() && siblings_->HasQuietPartitions()) arrivals_until_ = clock_.Now() + kArrivalsWithin;
}

void LaneTransfers::SendAcknowledgedToTail() {
  for (FollowedPartition* partition : acknowledging_) {
    partition->is_acknowledging = false;
    if (MayLeave(*partition)) Leave(*partition, LaneKind::kTail);
  }
  acknowledging_.clear();
}

// While the idle lane's long poll is under way the quiet partitions stay here: there, nobody would fetch them until it
// ends.
void LaneTransfers::SendQuietToIdle() {
  if (siblings_->IdleIsFetching()) return;
  by_activity_.VisitQuiet(clock_.Now(), [this](FollowedPartition& partition) {
    if (MayLeave(partition)) Leave(partition, LaneKind::kIdle);
    return true;
  });
}

bool LaneTransfers::HasQuietPartitions() const {
  return !by_activity_.VisitQuiet(clock_.Now(), [this](const FollowedPartition& each) { return !MayLeave(each); });
}

bool LaneTransfers::MayLeave(const FollowedPartition& partition) const {
  return partition.lane == kind_ && partition.fetch.IsFetched() && partition.quota_place == QuotaPlace::kNone;
}

std::vector<FollowedPartition*> LaneTransfers::TakeLeaving() {
  std::erase_if(leaving_, [this](FollowedPartition* partition) { return StaysAfterAll(*partition); });
  return std::exchange(leaving_, {});
}

bool LaneTransfers::StaysAfterAll(FollowedPartition& partition) {
  const bool fetched = partition.fetch.IsFetched();
  const bool poll_has_begun = partition.lane == LaneKind::kIdle && siblings_->IdleIsFetching();
  if (fetched && !poll_has_begun) return false;
  partition.lane = kind_;
  if (fetched) partitions_.IncludeInFetch(partition);  // else this lane ends what it is at, then fetches it again
  return true;
}

}  // namespace slipstream
