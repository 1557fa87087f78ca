// What the target has said about the selected groups, and what that shows about who commits there. Plain data.
#pragma once

#include <cstdint>
#include <vector>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/base/uuid.h"
#include "session/wire/messages/offset_fetch.h"
#include "tools/mirror/groups/by_partition.h"

namespace slipstream {

// An offset as a group has committed it at the source.
struct SourceOffset {
  Uuid topic_id;  // zero: unknown
  Offset offset;
};

struct GroupAtTarget {
  struct Committed {
    Offset offset;
    bool has_leader_epoch = false;  // consumers commit one, and mirrors do not
    bool has_changed = false;       // since this run saw or wrote another
    bool is_own = false;            // this process has written it
    uint32_t metadata_hash = 0;     // as TakeOffsets saw it
    // What this process has translated into `offset`. Empty if others may have written or used the offset since.
    SourceOffset written_for = {};
  };
  ByPartition<Committed> offsets;                 // by the target's names
  bool has_members = false, had_members = false;  // the latter at any time, as far as the target tells
  bool is_taken_over = false;                     // a mirror has written offsets since: see TakenOverGroup
  uint64_t written_in_look = 0;  // the looks that had begun when the last commit ended; the maximum during a commit

  void TakeOffsets(const std::vector<FetchedOffsetsOfTopic>& topics);  // all that it has there now
  void NoteWritten(const TopicPartition& partition, Offset offset, const SourceOffset& written_for) {
    offsets[partition] = {.offset = offset, .is_own = true, .written_for = written_for};
  }
  void NoteMembers(bool are_there);
  // Returns true if the offset is still this process's own, and stands for a later one than `now` of the same topic.
  // It compares the source's offsets, because an inexact translation may fall while the group advances.
  bool IsWrittenForLater(const TopicPartition& partition, const SourceOffset& now) const;
  // Returns true if a consumer may have committed the offset. Those of Kafka Connect commit no leader epoch.
  // `is_failback`: the group is known to have had members before mirrors wrote its offsets.
  bool IsOfConsumer(const Committed& committed, bool is_failback) const {
    const bool may_be_of_mirror = !committed.has_changed && (committed.is_own || is_taken_over || is_failback);
    return committed.has_leader_epoch || (had_members && !may_be_of_mirror);
  }
  const Committed* Find(const TopicPartition& partition) const { return offsets.Find(partition); }  // nullptr: none
};

}  // namespace slipstream
