// What a mirror or a link knows about a consumer group of the source. Plain data.
#pragma once

#include <absl/strings/string_view.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "log/base/advice.h"
#include "session/wire/messages/offset_fetch.h"
#include "tools/copies/notes/mirror_checkpoint.h"
#include "tools/mirror/groups/by_partition.h"
#include "tools/mirror/mirrored_partition.h"

namespace slipstream {

enum class GroupState : uint8_t {
  kSynced,          // the target has its offsets, as far as their records are copied
  kActiveAtTarget,  // it has members there: its offsets are its own now
  kAhead,           // it has no members there, and a later offset than at the source
  kFailed,
};
constexpr absl::string_view NameOf(GroupState state) {
  switch (state) {
    case GroupState::kSynced: return "synced";
    case GroupState::kActiveAtTarget: return "active_at_target";
    case GroupState::kAhead: return "ahead";
    case GroupState::kFailed: return "failed";
  }
  return "unknown";
}

struct MirroredGroup {
  GroupState state = GroupState::kSynced;
  // With kFailed: nothing is refused, but another mirror has some of its partitions, and does not copy its offsets.
  bool is_skipped_elsewhere = false;
  Explanation reason;
  std::chrono::system_clock::time_point since;
  // The offsets that were carried last, by the source's partitions.
  struct Carried {
    Offset source, target;
    Offset highest;  // a group at a later offset of the target may skip records
    std::chrono::steady_clock::time_point at;
    uint32_t generation = 0;     // of the CopiedOffsets that had the run; 0: none had it
    uint32_t metadata_hash = 0;  // only a link has one
    Uuid source_topic_id;        // either topic may have been created again since
    std::optional<Uuid> target_topic_id;
    bool may_be_lost = false;  // the target did not list it

    bool IsFor(Offset offset, const Uuid& source_id, const std::optional<Uuid>& target_id) const {
      return source == offset && source_topic_id == source_id && target_topic_id == target_id;
    }
  };
  ByPartition<Carried> offsets;
  std::set<std::string> topics;  // of the source, in which it has had offsets
};
using MirroredGroups = std::map<std::string, MirroredGroup>;

// An offset on its way to the target.
struct GroupCommit {
  TopicPartition source, target;
  MirroredGroup::Carried offsets;
  std::string metadata;            // that the consumer stored beside its offset
  bool replaces_metadata = false;  // also if the target has this offset already
  Offset committed = {};           // at the source; `offsets` has less if the copy has not come that far
  bool is_rewind = false;          // the source has confirmed that the group went back: see rewinds.h
};

struct CopyLookup {
  std::function<const MirroredPartition*(const TopicPartition& source)> find;  // nullptr: there is none
  // For offsets that were copied before this run. A link needs none.
  std::function<std::optional<MirrorCheckpoint>(const MirroredPartition&)> checkpoint_of = [](auto&) {
    return std::nullopt;
  };
  // Returns the offset of the target up to which consumers may have committed before they failed over to the source.
  // -1: this is no failback.
  std::function<Offset(const MirroredPartition&)> failover_end = [](auto&) { return Offset(); };
  // See PartitionRoster::FindSkippedTopic. nullptr: the partitions are not shared.
  std::function<std::optional<std::string>(const FetchedOffsetsOfGroup&)> find_skipped_topic = nullptr;
  // Returns false if no flow in the other direction copies the group. Only then may its offsets be lowered.
  std::function<bool(const std::string& group)> may_be_copied_back = [](auto&) { return true; };
};

// Tells a loop over offsets when to let the thread's other work run.
class OffsetTurns {
 public:
  bool IsOverAfter(size_t offsets) {
    done_ += offsets;
    if (done_ < kOffsetsPerTurn) return false;
    done_ = 0;
    return true;
  }

 private:
  static constexpr size_t kOffsetsPerTurn = 2'000;
  size_t done_ = 0;
};

inline size_t CountOffsets(const FetchedOffsetsOfGroup& group) {
  size_t count = 0;
  for (const FetchedOffsetsOfTopic& topic : group.topics) count += topic.partitions.size();
  return count;
}

}  // namespace slipstream
