// What a fetch lane is doing with a partition, and where its next fetch begins (FT-01). Plain data; `now` is an
// argument.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "log/base/check.h"
#include "log/base/offset.h"

namespace slipstream {

// A new partition begins with kLookingUpEpoch. Every other state leads back to kFetching, the only one in which the
// partition is part of fetch requests.
//
//   kLookingUpEpoch <--> kFetching <--> kTruncating
//                                  <--> kResettingOffset
//                                  <--> kCheckingLeaderEnd
//                                  <--> kRebuilding
//
// With leaders older than Kafka 2.7, kTruncating and kLookingUpEpoch may also lead to kLookingUpEpoch.
enum class FetchState {
  kLookingUpEpoch,  // before the first fetch, and after a failed write in durable mode: find the offset up to which the
                    // logs agree
  kFetching,
  kTruncating,         // the leader's response named the epoch and offset where the two logs diverge
  kResettingOffset,    // the leader's log does not have the fetch offset: ask where it begins and ends
  kCheckingLeaderEnd,  // the leader seems to have less than its first response said: ask where its log ends
  kRebuilding,         // the leader has the next records in remote storage only: begin the log after them
};
const char* FetchStateName(FetchState state);

constexpr bool MayBecome(FetchState from, FetchState to) {
  if (from == FetchState::kFetching || to == FetchState::kFetching) return from != to;
  // The follower may have to ask a leader older than Kafka 2.7 about several epochs, and truncate after each response.
  // From kTruncating: a newer leader named the divergence, and was downgraded before the log was truncated.
  return to == FetchState::kLookingUpEpoch && (from == FetchState::kLookingUpEpoch || from == FetchState::kTruncating);
}

class PartitionFetchState {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // Sent with each request, so that a leader of another epoch refuses it.
  LeaderEpoch current_leader_epoch;
  // Where the next fetch begins. In kFetching it is the log end offset, except while fetched records are being written:
  // then it is the offset after them. A failed write sets it back to the log end offset.
  Offset fetch_offset;
  // The leader epoch of the last batch before fetch_offset, by which the leader detects divergence. nullopt or -1:
  // there is none. FetchFrom changes both fields together.
  std::optional<LeaderEpoch> last_fetched_epoch;
  // The end of a pause, mostly after an error, in any state. While it is set, fetches leave the partition out.
  std::optional<TimePoint> delayed_until;
  // The number of delays since the last Recover. The backoff grows with it.
  int failures = 0;
  // True from an error that rarely goes away by itself, until Recover. The partition is still retried.
  bool failed = false;

  FetchState state() const { return state_; }
  void Become(FetchState next);  // REQUIRES: MayBecome(state(), next)
  // Such as "fetching, offset 120, leader epoch 5, delayed, failures 2".
  std::string ToString() const;

  bool Delayed(TimePoint now) const { return delayed_until.value_or(now) > now; }
  // True if the partition is part of fetch requests, unless its quota or a transfer to another lane keeps it out. After
  // a delay it stays false until LanePartitions::WakeDelayed.
  bool IsFetched() const { return state_ == FetchState::kFetching && !delayed_until; }

  // Pauses the partition for `wait`, and counts one failure. A partition that is delayed already is not delayed further
  // (FT-07).
  void Delay(TimePoint now, std::chrono::milliseconds wait) {
    ++failures;
    if (!Delayed(now)) delayed_until = now + wait;
  }
  // Lets the next fetch begin at `next`, and ends a delay. `last_epoch`: the leader epoch of the last batch before it.
  void FetchFrom(Offset next, std::optional<LeaderEpoch> last_epoch) {
    fetch_offset = next;
    last_fetched_epoch = last_epoch;
    delayed_until.reset();
  }
  // Forgets earlier failures: records were written, or none are left to fetch (FT-39).
  void Recover() {
    failures = 0;
    failed = false;
  }

 private:
  FetchState state_ = FetchState::kLookingUpEpoch;
};

}  // namespace slipstream
