// The stored ranges of some topics in the whole history of a backup. It serves any number of plans after one reading
// of the catalog, and takes about 14 bytes for each range. Pure.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "tools/backup/catalog_entry.h"
#include "tools/backup/read/range_list.h"

namespace slipstream {

using TopicChooser = std::function<bool(const std::string& topic)>;

class RangeIndex {
 public:
  // Ranges of one branch, with rising offsets.
  struct Run {
    BranchId branch = 0;
    Offset end;
    RangeList ranges = {};
  };

  explicit RangeIndex(TopicChooser is_chosen) : is_chosen_(std::move(is_chosen)) {}

  // REQUIRES: the objects come in the catalog's order.
  void Add(const DataObject& object);

  bool Covers(const std::string& topic) const { return IsInternalTopic(topic) || is_chosen_(topic); }
  std::span<const Run> RunsOf(const TopicPartition& partition) const;
  const std::string& ObjectOf(const PlannedRange& range) const { return objects_[range.object]; }

 private:
  TopicChooser is_chosen_;
  std::vector<std::string> objects_;
  absl::flat_hash_map<TopicPartition, std::vector<Run>> runs_;  // empty for a partition that is not covered
};

}  // namespace slipstream
