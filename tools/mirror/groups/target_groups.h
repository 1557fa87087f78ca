// What the target has said about the selected groups, and what that shows about who commits there. Plain data.
#pragma once

#include <cstdint>
#include <vector>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "session/wire/messages/offset_fetch.h"
#include "tools/mirror/groups/by_partition.h"

namespace slipstream {

struct GroupAtTarget {
  struct Committed {
    Offset offset;
    bool has_leader_epoch = false;  // consumers commit one, and mirrors do not
    bool has_changed = false;       // since this run saw or wrote another
    uint32_t metadata_hash = 0;     // as TakeOffsets saw it
  };
  ByPartition<Committed> offsets;  // by the target's names
  bool has_members = false;
  uint64_t written_in_look = 0;  // the looks that had begun when the last commit ended; the maximum during a commit

  void TakeOffsets(const std::vector<FetchedOffsetsOfTopic>& topics);  // all that it has there now
  void NoteWritten(const TopicPartition& partition, Offset offset) { offsets[partition] = {offset}; }
  const Committed* Find(const TopicPartition& partition) const { return offsets.Find(partition); }  // nullptr: none
};

}  // namespace slipstream
