// A partition on its way from one cluster to the other: plain data, and the one place where its state changes.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "log/offset.h"
#include "log/topic_partition.h"
#include "log/uuid.h"
#include "mirror/groups/copied_offsets.h"
#include "mirror/position/mirror_position.h"
#include "mirror/position/position_note.h"
#include "mirror/records/outgoing_records.h"
#include "mirror/topics/copy_evidence.h"
#include "session/producer/batch_sender.h"

namespace slipstream {

class SourceReader;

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

// Records behind it are not copied before it ends.
struct OpenTransaction {
  Offset first;  // -1: there is none
  std::chrono::system_clock::time_point since;
  bool is_reported = false;
};

class MirroredPartition {
 public:
  using TimePoint = std::chrono::system_clock::time_point;

  MirroredPartition(TopicPartition from, TopicPartition to) : source(std::move(from)), target(std::move(to)) {}

  const TopicPartition source, target;
  Uuid source_topic_id;
  std::optional<Uuid> target_topic_id;  // when its position was last looked for; nullopt: never, or there was no topic

  MirrorState state() const { return state_; }
  TimePoint since() const { return since_; }
  const absl::Status& reason() const { return reason_; }  // why it is in this state; OK if all is well
  bool needs_help() const { return state_ >= MirrorState::kGap; }
  bool MayBeFetched() const { return state_ == MirrorState::kRunning && awaited_epoch < LeaderEpoch{0}; }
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

  bool was_in_circle = false;  // or perhaps; it goes on by itself when that is over
  bool is_to_pause = false;    // the user wants it so, also after another mirror of the group has had it
  OutgoingLimits limits;       // narrower once the target has refused a batch
  Offset keyless_to;           // of the source: the target has refused records without a key below this offset
  bool reported_keyless = false;
  int64_t new_producer_id = -1;  // the last one that this run has begun to write with; -1: it continues another
  uint64_t searches = 0;         // for its position, so far; only the last one counts
  int running_searches = 0;
  // What they have shown about the topic at the target with target_topic_id.
  CopyEvidence evidence = CopyEvidence::kUnknown;
  bool is_to_look_at = false;                   // to find that out, though another mirror copies it
  std::optional<MirrorPosition> found;          // waits until its topic is known to be a copy
  OpenQuestion question = OpenQuestion::kNone;  // that came up while it was copied; the next search answers or asks it
  Offset lost_from;                             // with it: where the source's log differs from the copy; -1: unknown
  absl::Status reported_trouble;                // OK: none, or it is over
  absl::Status fetch_refusal;  // why its source's leader gave no records, if it may do so later; OK once it gave some

  OpenTransaction open_transaction;
  // Returns why records of the source are not copied, though the partition runs; OK: none wait.
  absl::Status ReasonToWait() const {
    if (open_transaction.first < Offset{0} || !source_end) return fetch_refusal;
    const int64_t minutes =
        std::chrono::floor<std::chrono::minutes>(std::chrono::system_clock::now() - open_transaction.since).count();
    return absl::UnavailableError(
        absl::StrCat(lag(), " offsets wait behind a transaction that is still open at the source, since ",
                     minutes > 0 ? absl::StrCat(minutes, " min") : "less than a minute",
                     "; kafka-transactions.sh describe-producers --topic ", source.topic, " --partition ",
                     source.partition, " names its producer, and abort ends it"));
  }

  // How far the copy is. Valid once the partition was kRunning.
  Offset fetch_offset;               // next to fetch from the source
  LeaderEpoch last_epoch;            // of the batch before it
  Offset copied_to;                  // the target has all records of the source below this offset
  LeaderEpoch copied_epoch;          // of the batch before that; -1: unknown
  Offset target_end;                 // where the next batch goes
  std::optional<Offset> source_end;  // its high watermark; nullopt: not known now
  std::optional<Offset> goal;        // the first source_end of this run
  int64_t lag() const { return source_end ? std::max<int64_t>(0, *source_end - copied_to) : 0; }
  bool knows_lag() const { return source_end.has_value(); }
  bool reached_goal() const { return goal && copied_to >= *goal; }
  bool caught_up() const { return state_ == MirrorState::kRunning && reached_goal(); }

  // What is written down about its place, or was last; nullopt: this mirror has not copied it yet, or another one has
  // since.
  std::optional<PositionNote> note;
  Offset noted_to;                 // the source offset in the stored note
  int64_t deleted_copy_of = -1;    // the producer of a copy whose topic was deleted at the target; -1: none was
  bool awaits_note = false;        // nothing is sent before it is stored
  LeaderEpoch awaited_epoch;       // its records are not fetched before the note says so; -1: none waits
  bool must_jump = false;          // the next place needs a new epoch of the producer, whatever it follows from
  bool has_unstored_note = false;  // it was detached while it awaited its note
  bool has_jumped = false;         // the copy has begun with one
  bool AwaitsNote() const {
    return awaited_epoch >= LeaderEpoch{0} || (awaits_note && state_ == MirrorState::kFindingPosition);
  }
  // Returns the note for the present place. REQUIRES: there is one.
  PositionNote NoteNow() const {
    PositionNote now = *note;
    now.Advance({copied_to, target_end}, copied_epoch);
    return now;
  }

  // Batches that the target has not confirmed, in order.
  struct Unconfirmed {
    absl::InlinedVector<SourceRun, 1> source_runs;
    Offset source_next;
    LeaderEpoch source_epoch;  // of the last batch; -1: unknown
    int32_t records = 0;
    size_t bytes = 0;
  };
  std::deque<Unconfirmed> unconfirmed;
  std::deque<Unconfirmed> in_doubt;      // of before the last search: the target may have them
  std::vector<OutgoingRecords> waiting;  // fetched after them; sent together, once fewer are under way
  size_t unconfirmed_bytes = 0;          // of both

  CopiedOffsets offsets;  // of what this run of the mirror has copied

  // For the status.
  uint64_t bytes = 0, records = 0;                                    // confirmed by the target
  Timestamp last_timestamp;                                           // of the last confirmed batch
  std::chrono::milliseconds latency{-1};                              // from that to its confirmation; -1: none yet
  std::optional<std::chrono::system_clock::time_point> behind_since;  // when the copy last had everything

  void NoteSourceEnd(Offset end) {
    const bool had_all = source_end && lag() == 0;
    source_end = end;
    if (had_all && lag() > 0) behind_since = std::chrono::system_clock::now();
  }
  // Call it when the partition is not fetched any more: the source may get more records.
  void ForgetSourceEnd() {
    if (source_end && lag() == 0) behind_since = std::chrono::system_clock::now();
    source_end = std::nullopt;
  }
  // Counts the batches in doubt that the target has, as the copy goes on behind them.
  void SettleDoubts(Offset copied_before) {
    for (const Unconfirmed& batch : std::exchange(in_doubt, {})) {
      if (batch.source_next > copied_before) break;
      bytes += batch.bytes;
      records += static_cast<uint64_t>(batch.records);
    }
  }
  void NoteCopied(uint64_t copied_bytes, uint64_t copied_records, Timestamp timestamp) {
    bytes += copied_bytes;
    records += copied_records;
    last_timestamp = timestamp;
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    latency = std::max(std::chrono::milliseconds(0), std::chrono::duration_cast<std::chrono::milliseconds>(now) -
                                                         std::chrono::milliseconds(timestamp.value));
  }

  BatchSender::Partition* sender = nullptr;
  SourceReader* reader = nullptr;  // fetches it; nullptr: none does

 private:
  void Become(MirrorState state, absl::Status reason) {
    if (state_ != state || reason_ != reason) since_ = std::chrono::system_clock::now();
    state_ = state;
    reason_ = std::move(reason);
  }

  MirrorState state_ = MirrorState::kFindingPosition;
  TimePoint since_ = std::chrono::system_clock::now();
  absl::Status reason_;
};

}  // namespace slipstream
