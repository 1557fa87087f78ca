// A partition on its way from one cluster to the other: its state, and how far its copy is. The parts of a mirror or a
// link keep the rest for themselves.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "fetcher/client/cursor.h"
#include "fetcher/client/open_transaction.h"
#include "log/check.h"
#include "log/offset.h"
#include "log/topic_partition.h"
#include "log/trouble.h"
#include "log/uuid.h"
#include "mirror/groups/copied_offsets.h"
#include "session/producer/batch_sender.h"

namespace slipstream {

//                       +------------------------------+
//                       v                              |
//   (new) -> kFindingPosition -> kRunning <-> kPaused  |     (kElsewhere, kLeftOut: from and to any state)
//                       |            |          |      |
//                       +---> kGap, kDiverged, kFailed-+
enum class MirrorState : uint8_t {
  kFindingPosition,  // comparing the ends of both logs
  kRunning,
  kPaused,     // by the user
  kElsewhere,  // another mirror of the group copies it
  kLeftOut,    // its topic was deleted at the source, or is not selected any more; the target keeps its copy
  // From here on a partition needs help.
  kGap,  // the source deleted records before they were copied
  // The target's log is no copy of the source's any more: the source was truncated, its topic was created again, or
  // others wrote to the target. Also for records that came from the target.
  kDiverged,
  kFailed,  // a cluster refuses the partition
};
constexpr absl::string_view NameOf(MirrorState state) {
  switch (state) {
    case MirrorState::kFindingPosition: return "finding_position";
    case MirrorState::kRunning: return "running";
    case MirrorState::kPaused: return "paused";
    case MirrorState::kElsewhere: return "elsewhere";
    case MirrorState::kLeftOut: return "left_out";
    case MirrorState::kGap: return "gap";
    case MirrorState::kDiverged: return "diverged";
    case MirrorState::kFailed: return "failed";
  }
  return "unknown";
}

constexpr bool MayBecome(MirrorState from, MirrorState to) {
  switch (to) {
    case MirrorState::kFindingPosition:
    case MirrorState::kPaused: return true;
    case MirrorState::kRunning: return from == MirrorState::kFindingPosition || from == MirrorState::kPaused;
    case MirrorState::kLeftOut: return from != MirrorState::kElsewhere && from != MirrorState::kLeftOut;
    default: return from != MirrorState::kElsewhere;
  }
}

class MirroredPartition {
 public:
  using TimePoint = std::chrono::system_clock::time_point;

  MirroredPartition(TopicPartition from, TopicPartition to) : source(std::move(from)), target(std::move(to)) {}

  const TopicPartition source, target;
  absl::Status name_refusal;  // why its topic gets no name at the target; `target` has an empty one then
  Uuid source_topic_id;
  std::optional<Uuid> target_topic_id;  // when its position was last looked for; nullopt: never, or there was no topic

  MirrorState state() const { return state_; }
  TimePoint since() const { return since_; }
  const absl::Status& reason() const { return reason_; }  // why it is in this state; OK if all is well
  bool needs_help() const { return state_ >= MirrorState::kGap; }
  bool is_copied_here() const { return state_ != MirrorState::kElsewhere && state_ != MirrorState::kLeftOut; }

  void BecomeFindingPosition(absl::Status reason = absl::OkStatus()) {
    Become(MirrorState::kFindingPosition, std::move(reason));
  }
  // REQUIRES: its position is set.
  void BecomeRunning() { Become(MirrorState::kRunning, absl::OkStatus()); }
  void BecomePaused() { Become(MirrorState::kPaused, absl::OkStatus()); }
  void BecomeElsewhere() { Become(MirrorState::kElsewhere, absl::OkStatus()); }
  void BecomeLeftOut(absl::Status reason) { Become(MirrorState::kLeftOut, std::move(reason)); }
  void BecomeTroubled(MirrorState state, absl::Status reason) { Become(state, std::move(reason)); }

  // Returns true, and remembers it, if the user has not heard of this trouble yet. OK ends the trouble.
  bool IsNewsToUser(const absl::Status& trouble) { return std::exchange(reported_trouble_, trouble) != trouble; }

  Cursor cursor{source};
  absl::Status fetch_refusal;  // why the source gave no records, if it may do so later; OK once it gave some
  OpenTransaction open_transaction;
  BatchSender::Partition* sender = nullptr;  // nullptr: nothing is sent to the target
  size_t unconfirmed_bytes = 0;              // fetched, and not confirmed by the target
  // Returns true if the target does not take its records for now. More are not fetched then.
  bool IsStuck() const { return unconfirmed_bytes > 0 && !BatchSender::LastFailure(*sender).ok(); }
  // Returns why records of the source are not copied, though the partition runs; OK: none wait, or only briefly.
  absl::Status ReasonToWait() const {
    return open_transaction.is_long() && source_end
               ? WithTrouble(absl::UnavailableError(open_transaction.Describe(source)), TroubleKind::kOpenTransaction)
               : fetch_refusal;
  }

  // How far the copy is. Valid once the partition was kRunning.
  Offset copied_to;                  // the target has all records of the source below this offset
  LeaderEpoch copied_epoch;          // of the batch before it; -1: unknown
  Offset target_end;                 // where the next batch goes
  std::optional<Offset> source_end;  // its high watermark; nullopt: not known now
  std::optional<Offset> goal;        // the first source_end of this run
  int64_t lag() const { return source_end ? std::max<int64_t>(0, *source_end - copied_to) : 0; }
  bool knows_lag() const { return source_end.has_value(); }
  bool reached_goal() const { return goal && copied_to >= *goal; }
  bool has_everything() const { return state_ == MirrorState::kRunning && knows_lag() && lag() == 0; }
  bool has_other_offsets() const { return state_ == MirrorState::kRunning && copied_to != target_end; }
  bool caught_up() const { return state_ == MirrorState::kRunning && reached_goal(); }

  CopiedOffsets offsets;  // of what this run of the mirror has copied

  // For the status.
  uint64_t bytes = 0, records = 0;                                    // confirmed by the target
  Timestamp last_timestamp;                                           // of the last confirmed batch
  std::chrono::milliseconds latency{-1};                              // from that to its confirmation; -1: none yet
  std::optional<std::chrono::system_clock::time_point> behind_since;  // when the copy last had everything

  void NoteSourceEnd(Offset end) {
    const bool had_all = source_end && lag() == 0;
    source_end = end;
    if (!goal) goal = end;
    if (had_all && lag() > 0) behind_since = std::chrono::system_clock::now();
  }
  // Call it when the partition is not fetched any more: the source may get more records.
  void ForgetSourceEnd() {
    if (source_end && lag() == 0) behind_since = std::chrono::system_clock::now();
    source_end = std::nullopt;
  }
  void StopFetching() {
    cursor.Withdraw();
    ForgetSourceEnd();
  }
  void NoteCopied(uint64_t copied_bytes, uint64_t copied_records, Timestamp timestamp) {
    bytes += copied_bytes;
    records += copied_records;
    last_timestamp = timestamp;
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    latency = std::max(std::chrono::milliseconds(0), std::chrono::duration_cast<std::chrono::milliseconds>(now) -
                                                         std::chrono::milliseconds(timestamp.value));
  }

 private:
  void Become(MirrorState state, absl::Status reason) {
    SLIP_CHECK(MayBecome(state_, state));
    if (state_ != state || reason_ != reason) since_ = std::chrono::system_clock::now();
    state_ = state;
    reason_ = std::move(reason);
  }

  MirrorState state_ = MirrorState::kFindingPosition;
  TimePoint since_ = std::chrono::system_clock::now();
  absl::Status reason_, reported_trouble_;
};

using MirroredPartitions = std::map<TopicPartition, std::unique_ptr<MirroredPartition>>;  // by the source's names

}  // namespace slipstream
