// Some topics as the restore points of a backup have them.
// A month has 43,000 restore points, so searches read only a few dozen.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "tools/backup/restore_plan.h"

namespace slipstream {

struct TopicAtRestorePoint {
  DescribedTopic described;
  std::map<int32_t, PartitionMark> marks;
};

// Returns 0 for a partition that was added later.
inline Offset LogStartAt(const TopicAtRestorePoint& then, int32_t partition) {
  return then.marks.contains(partition) ? then.marks.at(partition).start : Offset{0};
}

// Returns true if the newer one can read the records of the older one. It cannot if that is another topic of this name.
// After a new copy or a truncation it may not know the branches of older records.
bool KnowsRecordsOf(const TopicAtRestorePoint& newer, const TopicAtRestorePoint& older);

// A restore point is named by its index in BackupHistory::restore_points.
// All calls block, and their errors are those of ReadRestorePoint.
class TopicRestorePoints {
 public:
  using Found = absl::StatusOr<std::optional<size_t>>;  // nullopt: there is none
  using Test = std::function<bool(const TopicAtRestorePoint*)>;

  // `catalog` and `history` outlive this.
  TopicRestorePoints(const Catalog& catalog, const BackupHistory& history, std::set<std::string> topics)
      : catalog_(catalog), history_(history), topics_(std::move(topics)) {}

  // The result lives as long as this; nullptr: the restore point lacks the topic. REQUIRES: it is one of `topics`.
  absl::StatusOr<const TopicAtRestorePoint*> At(const std::string& topic, size_t restore_point);
  // Returns the last restore point below `end` that passes. It may miss a few that pass among others that do not.
  Found FindLast(const std::string& topic, size_t end, const Test& passes);
  // Returns the last restore point below `end` that has the topic, however short its life was.
  Found FindLastWith(const std::string& topic, size_t end);
  // Returns the last restore point before this one that lacks the topic, or has another one of that name.
  // REQUIRES: this one has it.
  Found FindBeforeLife(const std::string& topic, size_t restore_point);
  // Goes back from `from`, and returns the oldest restore point whose records `newest` can read.
  // REQUIRES: both have the topic.
  absl::StatusOr<size_t> FindFirstInReach(const std::string& topic, size_t newest, size_t from);

 private:
  const Catalog& catalog_;
  const BackupHistory& history_;
  const std::set<std::string> topics_;
  std::map<size_t, std::map<std::string, TopicAtRestorePoint>> read_;
};

}  // namespace slipstream
