// Decides which partitions change to another lane of the thread. Only one lane fetches a partition at a time (INV-22):
// the old lane first excludes it from fetch requests, and transfers it once its records are written.
#pragma once

#include <memory>
#include <vector>

#include "fetcher/lane/activity_order.h"
#include "fetcher/lane/lane_partitions.h"
#include "fetcher/lane/sibling_lanes.h"

namespace slipstream {

class LaneTransfers {
 public:
  using TimePoint = LanePartitions::TimePoint;

  // All outlive this. `siblings`: nullptr when the lane is alone; it then keeps every partition.
  // `is_replica`: the leader takes a fetch offset as the acknowledgement of the records before it.
  LaneTransfers(Clock& clock, SiblingLanes* siblings, LanePartitions& partitions, bool is_replica = false)
      : clock_(clock),
        kind_(partitions.kind()),
        is_replica_(is_replica),
        siblings_(siblings),
        partitions_(partitions) {}

  void Insert(std::unique_ptr<FollowedPartition> partition);
  // Takes the partition out of the lane. REQUIRES: it is excluded from fetch requests.
  std::unique_ptr<FollowedPartition> Extract(FollowedPartition& partition);

  // Chooses the lane for a partition by what a response showed of it. A producer with acks=all waits for a replica's
  // next fetch. So while the tail lane waits for the leader, the idle lane sends that fetch before the partition
  // leaves.
  void ChooseLane(FollowedPartition& partition, const LaneEvidence& seen);
  // Lets partitions without recent records change to the idle lane. Call once a response was processed.
  void OnResponseProcessed();
  // Excludes the partition from fetch requests until it is transferred to the lane `to`.
  void Leave(FollowedPartition& partition, LaneKind to);
  // Returns the partitions to transfer to their lane now. Call while no write runs; a fetch may be under way.
  std::vector<FollowedPartition*> TakeLeaving();
  bool HasLeaving() const { return !leaving_.empty(); }

  // True if the next fetch acknowledges records of partitions that leave after it, so the leader must respond at once.
  bool Acknowledges() const { return !acknowledging_.empty(); }
  // See SiblingLanes.
  bool HasQuietPartitions() const;
  // True while the idle lane delays its next long poll, because quiet partitions may still arrive.
  bool AwaitsArrivals() const { return clock_.Now() < arrivals_until_; }
  TimePoint arrivals_until() const { return arrivals_until_; }
  void OnArrival() { arrivals_until_ = {}; }

 private:
  void SendQuietToIdle();
  void SendAcknowledgedToTail();
  bool StaysAfterAll(FollowedPartition& partition);
  bool MayLeave(const FollowedPartition& partition) const;

  Clock& clock_;
  const LaneKind kind_;
  const bool is_replica_;
  SiblingLanes* const siblings_;
  LanePartitions& partitions_;
  ActivityOrder<FollowedPartition> by_activity_;  // all partitions of a tail lane
  std::vector<FollowedPartition*> leaving_;
  std::vector<FollowedPartition*> awakened_;       // by the response that is being processed
  std::vector<FollowedPartition*> acknowledging_;  // by the one before it
  TimePoint arrivals_until_;
};

}  // namespace slipstream
