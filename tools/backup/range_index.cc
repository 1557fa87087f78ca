#include "tools/backup/range_index.h"

namespace slipstream {

void RangeIndex::Add(const DataObject& object) {
  bool is_used = false;
  for (const StoredRange& range : object.ranges) {
    const auto [found, is_new] = runs_.try_emplace(range.partition);
    std::vector<Run>& runs = found->second;
    if (is_new ? !Covers(range.partition.topic) : runs.empty()) continue;

    if (is_new || runs.back().branch != range.branch || range.from < runs.back().end)
      runs.push_back({range.branch, range.from});
    runs.back().ranges.Add({nullptr, objects_.size(), range.position, range.size, range.crc, range.from, range.to});
    runs.back().end = range.to;
    is_used = true;
  }
  if (is_used) objects_.push_back(object.name);
}

std::span<const RangeIndex::Run> RangeIndex::RunsOf(const TopicPartition& partition) const {
  const auto found = runs_.find(partition);
  if (found == runs_.end()) return {};
  return found->second;
}

}  // namespace slipstream
