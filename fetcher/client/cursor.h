// Where a Consumer reads in one partition, and what can happen there instead of records.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <cstdint>
#include <list>
#include <optional>
#include <utility>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/base/uuid.h"
#include "session/leader_endpoint.h"

namespace slipstream {

class FetchChannel;
template <typename Partition>
class ActivityOrder;

// A partition that no response has covered for this long was out of sight. Its producers may have moved meanwhile.
inline constexpr std::chrono::seconds kOutageMin{5};

// How strictly a response keeps to Cursor::wanted_bytes.
enum class FetchLimit : uint8_t {
  kLoose,    // it has room for ten batches at least
  kTight,    // for two batches at least
  kOnlyEnd,  // it names the partition's end, and has one batch only if no partition before it has any
};

// A command owns it, and must withdraw it, or close the Consumer, before it ends.
class Cursor {
 public:
  explicit Cursor(TopicPartition partition) : partition_(std::move(partition)) {}
  Cursor(const Cursor&) = delete;
  Cursor& operator=(const Cursor&) = delete;

  // Moves to a place that the command has checked. A response about the old place is dropped, and the next one tells
  // where the partition ends even if it has no records. `last_epoch`: of the batch before `offset`; -1: unknown.
  void Seek(const Uuid& topic_id, Offset offset, LeaderEpoch last_epoch);
  // Moves past batches that were delivered. REQUIRES: called in OnRecords, or while it is withdrawn.
  void Advance(Offset offset, LeaderEpoch last_epoch) {
    offset_ = offset;
    last_epoch_ = last_epoch;
  }
  // Ends fetching until the next Consumer::Assign. Both are cheap, so a command may pause a partition this way.
  void Withdraw();
  // Withdraws it before the next fetch, unless Assign comes first. A response that is under way is still delivered.
  void WithdrawSoon();

  const TopicPartition& partition() const { return partition_; }
  const Uuid& topic_id() const { return topic_id_; }  // zero: the cluster has none
  Offset offset() const { return offset_; }           // the next one to fetch
  LeaderEpoch last_epoch() const { return last_epoch_; }
  LeaderEpoch leader_epoch() const { return leader_epoch_; }  // that it is fetched with; -1: unknown
  bool is_fetched() const { return channel_ != nullptr; }
  bool is_leaving() const { return is_leaving_; }  // after WithdrawSoon

  // Returns when a response last covered the partition. That includes those which leave it out for being quiet.
  std::chrono::steady_clock::time_point heard_at() const;
  // Counts the wait for the first response from this time on. REQUIRES: it is withdrawn.
  void SetHeardAt(std::chrono::steady_clock::time_point time) { unheard_since_ = time; }

  void* owner = nullptr;     // for the command, to find its own state in a callback
  int32_t wanted_bytes = 0;  // in one response; 0: any
  FetchLimit limit = FetchLimit::kLoose;

 private:
  friend class ActivityOrder<Cursor>;
  friend class Consumer;
  friend class FetchChannel;

  const TopicPartition partition_;
  Uuid topic_id_;
  Offset offset_;
  LeaderEpoch last_epoch_, leader_epoch_;
  FetchChannel* channel_ = nullptr;
  BrokerId broker_;   // it was last fetched from; -1: none since Seek
  BrokerId replica_;  // that the leader has named for client.rack; -1: none
  std::optional<std::chrono::steady_clock::time_point> withdrawn_at_;
  std::optional<std::chrono::steady_clock::time_point> unheard_since_;  // nullopt: its channel's responses cover it
  std::chrono::steady_clock::time_point active_at;                      // these two are ActivityOrder's
  std::list<Cursor*>::iterator by_activity;
  int32_t batch_bytes_ = 0;     // of the first batch in its last response
  uint8_t channel_number_ = 0;  // among those to its broker, when it was withdrawn
  bool is_served_ = false;      // by the leader of `leader_epoch_` since Seek, so that one has not lost its records
  bool is_behind_ = false;      // the broker has more records, or has not responded yet; counted by its channel
  bool is_checked_ = false;     // by its channel, before the next fetch
  bool is_in_doubt_ = false;    // the topic may have been replaced unnoticed
  bool is_leaving_ = false;
};

struct ReadEvent {
  enum class Kind {
    // The leader does not respond, has moved, or holds the client back. If the cursor was withdrawn, assign it again
    // after the next refresh of the metadata.
    kInterrupted,
    kRefused,  // until somebody acts. The cursor was withdrawn
    // After these two the command must seek or withdraw.
    kOutOfRange,  // the leader's log does not have the offset
    kDiverged,    // the leader has lost records that were delivered
    // Fetches name no topic id, and after an error or a pause the topic may be another one. A command with a copy
    // compares last records (same_topic.h).
    kUnverified,
  };
  Kind kind;
  absl::Status why = {};
  Offset log_start_offset = {};   // with kOutOfRange
  EpochEndOffset diverging = {};  // with kDiverged: the last common leader epoch, and where the leader's ends
  bool is_throttled = false;      // with kInterrupted
};

}  // namespace slipstream
