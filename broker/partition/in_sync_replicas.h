// The leader's view of one partition's replicas: how far each follower has fetched, and which are in sync (the ISR).
// Computes the high watermark and proposes ISR changes. Does no I/O and reads no clock. Used on the log's thread.
//
// Only the controller changes the ISR. The leader proposes one change at a time, with AlterPartition:
//
//   no proposal --- Expand, ExpandToAll, Shrink, Drop, GiveWay ---> proposal pending --- OnDecided, Lead ---> no
//   proposal
//
// While a proposal is pending, the controller may have either ISR, and may elect any member of it. So the high
// watermark waits for the members of both: the maximal ISR of KIP-497.
//
//   ISR 1,2    proposed 1,2,3   waits for broker 3 at once
//   ISR 1,2,3  proposed 1,2     waits for broker 3 until the controller has agreed
//
// A round proves that this broker still leads, without a write and without a clock. Each later leader comes from the
// maximal ISR, and stops fetching before it leads. So if each member has sent a fetch after the round began, no other
// leader had committed anything by then.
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

// An ISR that the leader proposes to the controller.
struct IsrChange {
  std::vector<BrokerId> isr;
  int32_t partition_epoch = 0;  // the controller refuses the change unless this is still its partition epoch
  bool operator==(const IsrChange&) const = default;
};

// In all methods `log_end` is the leader's log end offset, and `min_isr` is min.insync.replicas.
class InSyncReplicas {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // `lag_max`: replica.lag.time.max.ms. Begins as the only replica, which is in sync.
  explicit InSyncReplicas(BrokerId self, std::chrono::milliseconds lag_max = std::chrono::seconds(30))
      : self_(self), lag_max_(lag_max), set_{{self}, {self}, 0} {}

  // Applies the controller's state and drops a pending proposal. Forgets the offsets of followers that have left the
  // ISR, and of all followers in a new leader epoch.
  void Lead(ReplicaSet set, Offset log_end, bool new_epoch, TimePoint now);

  // Tracking the followers.

  // Records a fetch at `offset`: the follower has all records below it. Returns false if `replica` is not a follower.
  // Call OnRoundAnswered first, since an open round counts as lag.
  bool OnFetch(BrokerId replica, Offset offset, Offset log_end, TimePoint now);
  // Records that the follower was still caught up at `when`. Call it when an idle partition gets records, because fetch
  // sessions skip OnFetch for idle partitions. Has an effect only if the last OnFetch had the same `offset`.
  void OnIdleFetches(BrokerId replica, Offset offset, TimePoint when);
  // Records the follower's log start offset. Returns true if it has changed.
  bool OnLogStart(BrokerId replica, Offset log_start);
  // Records how far the follower has compacted its log. Ignores a lower offset than before.
  void OnCompacted(BrokerId replica, Offset compacted);
  // Forgets the follower's offsets: it may have lost its newest records in the restart.
  void OnRestarted(BrokerId replica);

  // Rounds. They are numbered from 1, and an answer to a round answers all earlier ones too.

  uint64_t BeginRound() { return ++round_; }
  uint64_t round() const { return round_; }  // the newest
  // Records a fetch in this leader epoch that the follower has sent after `round` began. Returns true if that is news.
  bool OnRoundAnswered(BrokerId replica, uint64_t round);
  // Returns true if `replica` is a follower, and has yet to answer the newest round.
  bool OwesAnswer(BrokerId replica) const;
  // Returns true if all followers in the maximal ISR have answered `round`.
  bool IsAnswered(uint64_t round) const;
  // Returns true if `round` proves that this broker leads. Below min.insync.replicas the controller may elect a replica
  // outside the ISR.
  bool IsProven(uint64_t round, int32_t min_isr) const { return HasEnough(min_isr) && IsAnswered(round); }

  // Watermarks.

  // Returns the new high watermark: the lowest log end offset in the maximal ISR and among live followers that are
  // about to join it. Returns `current` if that is higher, or if MayCommit is false.
  Offset HighWatermark(Offset current, Offset log_end, int32_t min_isr, TimePoint now,
                       const std::function<bool(BrokerId)>& is_alive) const;
  // Returns the low watermark, which DeleteRecords waits for: the lowest log start offset of the leader (`log_start`)
  // and the live followers. -1: one of them is unknown.
  Offset LowWatermark(Offset log_start, const std::function<bool(BrokerId)>& is_alive) const;

  // Changing the ISR. The caller must send each proposal to the controller. nullopt: there is nothing to change, or
  // another proposal is pending.

  // Proposes to add this follower, if it has reached both the high watermark and the start of the leader epoch.
  std::optional<IsrChange> Expand(BrokerId replica, Offset high_watermark, Offset log_end);
  // Proposes to add all live followers that Expand would add.
  std::optional<IsrChange> ExpandToAll(Offset high_watermark, Offset log_end,
                                       const std::function<bool(BrokerId)>& is_alive);
  // Proposes to remove the followers that have lagged for longer than replica.lag.time.max.ms.
  std::optional<IsrChange> Shrink(Offset log_end, TimePoint now);
  // Proposes to remove followers whose processes have probably ended, as long as the ISR stays large enough for
  // acks=all. One that has not fetched in this leader epoch stays: it may have had no reason to be connected.
  std::optional<IsrChange> Drop(const std::function<bool(BrokerId)>& is_gone, int32_t min_isr);
  // Proposes an empty ISR, which asks the controller for another leader. REQUIRES: the leader is the only member.
  std::optional<IsrChange> GiveWay();
  // Proposes the same ISR, which tells the controller that the leader is cut off, but stays. REQUIRES: as GiveWay.
  std::optional<IsrChange> Stay();
  // Ends the proposal with the controller's response. The ISR stays as it is if `set` has an older partition epoch, or
  // is nullopt, which means that the controller refused.
  void OnDecided(const std::optional<ReplicaSet>& set);
  // Keeps all followers out of the ISR, so that no other broker can be elected: Shrink removes them, and Expand adds
  // none. Once the controller has agreed, the high watermark is the log end offset, regardless of min.insync.replicas.
  void StayAlone(bool alone) { alone_ = alone; }

  // The followers' offsets. A log end offset of -1 is unknown, for example before the first fetch in a leader epoch.

  // Returns the lowest log end offset of the followers in the ISR; INT64_MAX: there are none.
  Offset LowestLogEnd() const;
  // Returns the lowest log end offset of all live followers; INT64_MAX: there are none.
  Offset LowestFetched(const std::function<bool(BrokerId)>& is_alive) const;
  // Returns the follower that has compacted least, dead or alive, and how far; nullopt: there are no followers. Uses
  // the log end offset for a follower that does not report its compaction.
  std::optional<std::pair<BrokerId, Offset>> LeastCompacted() const;
  std::map<BrokerId, Offset> LogEnds() const;
  std::optional<Offset> LogEndOf(BrokerId broker) const;  // nullopt: it is not a follower
  // Returns when any follower has fetched last; zero: none has. Fetches that skip an idle partition do not count.
  TimePoint LastFetch() const;

  // Membership.

  bool IsFollower(BrokerId broker) const { return followers_.contains(broker); }
  bool IsInSync(BrokerId broker) const { return std::ranges::find(set_.isr, broker) != set_.isr.end(); }
  // Returns true if the broker is in the maximal ISR.
  bool CountsAsInSync(BrokerId broker) const;
  // Returns true if the ISR is large enough for acks=all.
  bool HasEnough(int32_t min_isr) const { return set_.isr.size() >= Needed(min_isr); }
  // Returns true if the high watermark may rise. Below min.insync.replicas it must stay, so that the eligible leader
  // replicas outside the ISR keep having all committed records (KIP-966).
  bool MayCommit(int32_t min_isr) const { return alone_ || HasEnough(min_isr); }

  const ReplicaSet& set() const { return set_; }
  BrokerId self() const { return self_; }
  Offset epoch_start() const { return epoch_start_; }
  bool is_changing() const { return proposed_.has_value(); }  // a proposal is pending
  bool is_giving_way() const { return proposed_ && proposed_->isr.empty(); }

 private:
  // One follower's progress. Lead resets it in a new leader epoch, or if the follower has left the ISR; the invariants
  // hold from one reset to the next.
  //
  // If the controller refuses to add a follower, the leader pauses it: it ignores its fetches for one second.
  struct Follower {
    // The offset of its last fetch: it has all records below. May fall, for example when fetches arrive out of order.
    // -1: unknown, until its first fetch after a reset, a restart or a pause. In the maximal ISR, such a follower keeps
    // the high watermark where it is.
    Offset log_end;

    // The leader's log end offset at the last fetch, or at the reset. If the next fetch reaches it, the follower counts
    // as caught up at `fetched_at`. This keeps it in sync under steady writes, when it is always one fetch behind.
    // Invariant: never falls.
    Offset leader_end_at_fetch;

    // The time of its last fetch; zero before the first. For a paused follower: the end of the pause.
    TimePoint fetched_at;

    // The last time at which the leader had only records that the follower has by now. replica.lag.time.max.ms counts
    // from here. Starts at the time of the reset for an ISR member, and at zero for other followers.
    // Invariant: never falls.
    TimePoint caught_up_at;

    // The log start offset in its last fetch; -1: unknown.
    Offset log_start;

    // It has compacted its log below this offset; -1: not reported.
    // Invariant: falls only when the follower restarts, or fetches at a lower offset.
    Offset compacted = {};

    // True if it has fetched since the last Lead or OnDecided. Outside the maximal ISR, only such a follower can delay
    // the high watermark. `is_alive` is not enough, because some controllers never report dead brokers.
    bool has_fetched = false;

    // The newest round that it has answered, and the newest round at its last fetch. They count for `caught_up_at` as
    // `log_end` and `leader_end_at_fetch` do.
    uint64_t answered_round = 0, round_at_fetch = 0;
  };

  // Returns the effective min.insync.replicas: never more than there are replicas.
  size_t Needed(int32_t min_isr) const {
    return std::min(static_cast<size_t>(std::max(min_isr, 1)), set_.replicas.size());
  }
  bool IsCaughtUp(const Follower& follower, Offset log_end, TimePoint now) const {
    const bool has_all = follower.log_end == log_end && follower.answered_round == round_;
    return has_all || now - follower.caught_up_at <= lag_max_;
  }
  bool MayJoin(BrokerId replica, const Follower& follower, Offset high_watermark, Offset log_end) const;
  // Aborts unless the proposal that was just made is safe. `set_` comes from outside, so it may hold anything.
  void CheckProposal() const;

  BrokerId self_;
  std::chrono::milliseconds lag_max_;  // replica.lag.time.max.ms
  bool alone_ = false;                 // see StayAlone
  uint64_t round_ = 0;                 // never falls, not even in a new leader epoch

  // The last state from the controller. Invariant: only Lead and OnDecided change it, never a proposal.
  ReplicaSet set_;

  // The pending proposal. Invariant: it has the partition epoch of `set_`. It either adds followers to the ISR or
  // removes followers from it. Only GiveWay removes the leader.
  std::optional<IsrChange> proposed_;

  // The leader's log end offset when its leader epoch began; -1 before the first. A follower must reach it to join the
  // ISR, because the previous leader may have committed records above this leader's high watermark.
  Offset epoch_start_;

  // Invariant: has one entry for each broker in `set_.replicas` except `self_`.
  std::map<BrokerId, Follower> followers_;
};

}  // namespace slipstream
