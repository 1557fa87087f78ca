// Whether a topic of the target is a copy of the source's, from what its partitions hold. Pure.
//
// If source and target are swapped, or the target has another topic of the same name, the mirror must change nothing
// there. One partition does not show that: those without recent records look alike in both clusters.
#pragma once

#include <cstdint>

namespace slipstream {

// What comparing the ends of both logs has shown about a partition.
enum class CopyEvidence : uint8_t {
  kUnknown,  // not compared yet
  kEmpty,    // the target has no records
  kCopy,     // the target's last records are in the source
  kUnclear,  // they cannot be compared, for example because the source has deleted them
  kForeign,  // they are not in the source
};

// Of all partitions of a topic.
struct TopicEvidence {
  bool is_known_copy = false;  // a mirror from this source has created the topic, or has noted that it copies there
  bool has_unknown = false, has_copy = false, has_unclear = false, has_foreign = false;

  void Add(CopyEvidence partition) {
    has_unknown = has_unknown || partition == CopyEvidence::kUnknown;
    has_copy = has_copy || partition == CopyEvidence::kCopy;
    has_unclear = has_unclear || partition == CopyEvidence::kUnclear;
    has_foreign = has_foreign || partition == CopyEvidence::kForeign;
  }

  bool is_empty() const { return !has_unknown && !has_copy && !has_unclear && !has_foreign; }
  // Returns true if records may be written to the partitions that are copies or empty.
  bool MayWriteRecords() const { return is_known_copy || (!has_unknown && !has_foreign); }
  // Returns true if the topic's settings, partitions and ACLs may be changed.
  bool MayChangeTopic() const { return !has_unknown && !has_foreign && (!has_unclear || has_copy || is_known_copy); }
};

}  // namespace slipstream
