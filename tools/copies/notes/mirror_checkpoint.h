// What a mirror writes down about its place in a partition, so that the next one finds it without reading records.
//
// Nobody else writes to the target's partition. So each copied record takes one offset there, and one sequence number
// of the mirror's producer: one pair of offsets fixes all later ones, and the header of the target's last batch says
// how many records were copied since. Neither compaction nor retention changes that. Plain data.
#pragma once

#include <absl/strings/string_view.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "audit/late_records.h"
#include "log/base/offset.h"
#include "log/base/uuid.h"
#include "log/record/record_batch.h"

namespace slipstream {

// The first record from `source` on lies at `target`, or will.
struct OffsetPair {
  Offset source, target;
  bool operator==(const OffsetPair&) const = default;
};

// What --start-at has decided about a copy. The audit excuses the differences that follow from it.
enum class ChosenPlace : uint8_t {
  kNone,    // or an earlier release has written the checkpoint
  kStart,   // where the new copy began
  kResume,  // where it continued after a question, so the copy lacks records or has others
};

// What a mirror has found when it began to copy into the old original. The offsets are those of that log.
struct FailbackNote {
  // The checkpoint of the opposite direction that this one replaces: its producer, and its offset in its own target.
  // After a crash of that target, the offsets alone would take the replaced checkpoint for the newer one.
  int64_t replaced_producer_id = -1;
  Offset replaced_at = {};
  Offset expired_from = {}, expired_to = {};  // records that were never copied, and were deleted before the failback
  Offset saved_from = {};                     // the first one of the others, which are saved in files; -1: none
  bool operator==(const FailbackNote&) const = default;
};

struct MirrorCheckpoint {
  Uuid source_topic_id, target_topic_id;  // zero: unknown
  OffsetPair next;                        // what is copied next
  LeaderEpoch last_epoch;                 // of the batch before it at the source; -1: unknown
  LeaderEpoch read_epoch;                 // the newest one of the source whose records the mirror may have sent
  ProducerStamp producer;                 // who writes it, and with which sequence number
  std::vector<OffsetPair> older;          // the newest first; for a target that has lost its end
  ChosenPlace chosen = ChosenPlace::kNone;
  int64_t returning_producer_id = -1;  // in a failback: the source's batches of this producer came from the target
  LateRecords late = {};               // where those batches lie
  // The mirror has written all records of the target from here on, since the last --start-at, failback or restore. -1:
  // an earlier release has written the checkpoint.
  Offset own_from = {};
  std::optional<FailbackNote> failback = {};  // the target was the original before `own_from`

  // The copy has come as far as `to`, behind a batch of this epoch. REQUIRES: `to` is not before `next` in either log.
  void Advance(OffsetPair to, LeaderEpoch epoch);
  // The copy goes on at a place that does not follow from `next`, with another producer: see ProducerForJump.
  // `breaks_pairs`: older pairs say nothing about offsets between them and `to`: see MirrorPosition.
  void Jump(OffsetPair to, LeaderEpoch epoch, const ProducerStamp& with, bool breaks_pairs = false);

 private:
  void DropUnusable();
};

// Returns the same producer in its next epoch, so that the leader refuses what an earlier mirror still has on its way;
// `unused` if there is no next one.
ProducerStamp ProducerForJump(const ProducerStamp& producer, const ProducerStamp& unused);

// Where a record of the source, or the next one that was copied, lies at the target.
struct TranslatedPlace {
  Offset lowest, highest;            // not before, and not behind
  std::optional<OffsetPair> before;  // the known pairs around the record; nullopt: it was copied before the oldest one
  OffsetPair after;
  bool operator==(const TranslatedPlace&) const = default;
};
// REQUIRES: source <= checkpoint.next.source.
TranslatedPlace TranslateByCheckpoint(const MirrorCheckpoint& checkpoint, Offset source);

// Returns the sequence number `count` records after `first`, or before it.
int32_t SequenceAfter(int32_t first, int64_t count);

// As metadata of a committed offset: brokers take 4096 bytes by default. `older_max`: how many older pairs it gets.
std::string PrintMirrorCheckpoint(const MirrorCheckpoint& checkpoint, size_t older_max);
std::optional<MirrorCheckpoint> ParseMirrorCheckpoint(
    absl::string_view text);  // nullopt: a later release wrote it, or nobody

}  // namespace slipstream
