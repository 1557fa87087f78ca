// What the leader of a partition knows about its replicas: the log end offset of each, and which are in sync. Computes
// the high watermark and changes of the ISR. Pure: times are passed in.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "log/base/offset.h"

namespace slipstream {

// A partition's replicas as the controller has set them.
struct ReplicaSet {
  std::vector<BrokerId> replicas, isr;
  int32_t partition_epoch = 0;
};

// A change of the ISR for the controller to decide. Until it responds, the high watermark waits for the members of
// both, the current and the proposed ISR.
struct IsrChange {
  std::vector<BrokerId> isr;
  int32_t partition_epoch = 0;  // that it is based on
  bool operator==(const IsrChange&) const = default;
};

class InSyncReplicas {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // `lag_max`: replica.lag.time.max.ms. Begins as the only replica, which is in sync.
  explicit InSyncReplicas(BrokerId self, std::chrono::milliseconds lag_max = std::chrono::seconds(30))
      : self_(self), lag_max_(lag_max), set_{{self}, {self}, 0} {}

  // Makes this broker the leader. A new leader epoch forgets the followers' offsets; without one only the sets change.
  void Lead(ReplicaSet set, Offset log_end, bool new_epoch, TimePoint now);

  // Notes a fetch from `offset` on: the follower has all records below. Returns false if it is not a replica.
  bool OnFetch(BrokerId replica, Offset offset, Offset log_end, TimePoint now);

  // Call it when an idle partition gets records, because the follower's fetches were not noted while it was idle.
  // `offset`, `when`: of its last fetch. Does nothing unless OnFetch last noted the same offset.
  void OnIdleFetches(BrokerId replica, Offset offset, TimePoint when);
  // Notes where the follower's log starts. Returns true if that is new.
  bool OnLogStart(BrokerId replica, Offset log_start);
  // Notes how far the follower has compacted its log. Ignores a lower offset than before.
  void OnCompacted(BrokerId replica, Offset compacted);
  // Forgets which records the follower has: it may have started again without its last ones.
  void OnRestarted(BrokerId replica);
  // Returns the low watermark: the smallest log start offset of this broker, which is `log_start`, and of the followers
  // that are alive; -1 while one of these is unknown.
  Offset LowWatermark(Offset log_start, const std::function<bool(BrokerId)>& is_alive) const;

  // Returns the new high watermark: the lowest log end offset of the replicas that are in the ISR or about to join it,
  // which only live ones can. Stays at `current` if that is higher, or if the ISR is smaller than `min_isr`
  // (min.insync.replicas).
  Offset HighWatermark(Offset current, Offset log_end, int32_t min_isr, TimePoint now,
                       const std::function<bool(BrokerId)>& is_alive) const;

  // For a partition that no other broker may lead. While true, Shrink proposes an ISR of this broker alone, and Expand
  // adds no member. Once the controller has agreed, the high watermark is the log end, whatever min.insync.replicas
  // says.
  void StayAlone(bool alone) { alone_ = alone; }

  // Returns the larger ISR to propose if this follower has caught up; else nullopt.
  std::optional<IsrChange> Expand(BrokerId replica, Offset high_watermark, Offset log_end);
  // Returns the ISR with all live followers that have caught up, by their last fetches; nullopt: it would not grow.
  std::optional<IsrChange> ExpandToAll(Offset high_watermark, Offset log_end,
                                       const std::function<bool(BrokerId)>& is_alive);
  // Returns the smaller ISR to propose if followers have been behind for too long; else nullopt.
  std::optional<IsrChange> Shrink(Offset log_end, TimePoint now);
  // Ends the proposal with the controller's decision. nullopt: the controller refused it, so the ISR stays as it was.
  void OnDecided(const std::optional<ReplicaSet>& set);

  bool HasEnough(int32_t min_isr) const { return set_.isr.size() >= Needed(min_isr); }  // for acks=all
  // Returns where the shortest log of an ISR member ends, as their fetches say; -1: one of them has not fetched yet in
  // this leader epoch. This broker's own log does not count.
  Offset LowestLogEnd() const;
  // Returns the offset below which every follower that is alive, in the ISR or not, has all records.
  Offset LowestFetched(const std::function<bool(BrokerId)>& is_alive) const;
  // Returns the follower that has compacted least, alive or not, and its offset; nullopt: there is no follower. One
  // that does not report it counts with its log end, which is -1 before its first fetch in this leader epoch.
  std::optional<std::pair<BrokerId, Offset>> LeastCompacted() const;
  // Returns where the log of each follower ends; -1: it has not fetched in this leader epoch.
  std::map<BrokerId, Offset> LogEnds() const;
  std::optional<Offset> LogEndOf(BrokerId broker) const;  // likewise; nullopt: it is no follower
  bool IsFollower(BrokerId broker) const { return followers_.contains(broker); }
  bool IsInSync(BrokerId broker) const { return std::ranges::find(set_.isr, broker) != set_.isr.end(); }
  bool CountsAsInSync(BrokerId broker) const;  // also true while it is proposed
  // True if no replica outside the ISR is eligible to lead (KIP-966).
  bool MayCommit(int32_t min_isr) const { return alone_ || HasEnough(min_isr); }
  const ReplicaSet& set() const { return set_; }
  BrokerId self() const { return self_; }
  Offset epoch_start() const { return epoch_start_; }  // the log end when the leader epoch began
  bool is_changing() const { return proposed_.has_value(); }

 private:
  struct Follower {
    Offset log_end;  // -1: not known since this leader epoch began
    Offset leader_end_at_fetch;
    TimePoint fetched_at, caught_up_at;
    Offset log_start;
    Offset compacted = {};
    // It has fetched since the controller's last decision. Some controllers do not say that a broker is dead.
    bool has_fetched = false;
  };

  // The effective min.insync.replicas: never more than there are replicas.
  size_t Needed(int32_t min_isr) const {
    return std::min(static_cast<size_t>(std::max(min_isr, 1)), set_.replicas.size());
  }
  bool IsCaughtUp(const Follower& follower, Offset log_end, TimePoint now) const {
    return follower.log_end == log_end || now - follower.caught_up_at <= lag_max_;
  }
  bool MayJoin(BrokerId replica, const Follower& follower, Offset high_watermark, Offset log_end) const;

  BrokerId self_;
  std::chrono::milliseconds lag_max_;
  ReplicaSet set_;                     // as the controller has it
  std::optional<IsrChange> proposed_;  // and not decided yet
  Offset epoch_start_;
  bool alone_ = false;
  std::map<BrokerId, Follower> followers_;
};

}  // namespace slipstream
