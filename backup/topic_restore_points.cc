#include "backup/topic_restore_points.h"

#include <algorithm>

#include "backup/topic_history.h"
#include "log/status.h"

namespace slipstream {

absl::StatusOr<const TopicAtRestorePoint*> TopicRestorePoints::At(const std::string& topic, size_t restore_point) {
  if (!read_.contains(restore_point)) {
    SLIP_ASSIGN_OR_RETURN(RestorePoint whole, ReadRestorePoint(catalog_, history_.restore_points[restore_point]));
    std::map<std::string, TopicAtRestorePoint>& topics = read_[restore_point];
    for (auto& [name, mark] : whole.marks) {
      if (!topics_.contains(name.topic)) continue;
      const auto [of_topic, is_first] = topics.try_emplace(name.topic);
      if (is_first) of_topic->second.described = whole.source.topics[name.topic];
      of_topic->second.marks[name.partition] = std::move(mark);
    }
  }
  const auto found = read_.at(restore_point).find(topic);
  return found == read_.at(restore_point).end() ? nullptr : &found->second;
}

// Goes back in steps that double until a restore point passes,
// and then halves the distance to the last one that did not.
TopicRestorePoints::Found TopicRestorePoints::FindLast(const std::string& topic, size_t end, const Test& passes) {
  std::optional<size_t> passed;
  for (size_t step = 1; end > (passed ? *passed + 1 : 0); step *= 2) {
    const size_t restore_point = passed ? *passed + (end - *passed) / 2 : end - std::min(step, end);
    SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const then, At(topic, restore_point));
    if (passes(then))
      passed = restore_point;
    else
      end = restore_point;
  }
  return passed;
}

TopicRestorePoints::Found TopicRestorePoints::FindLastWith(const std::string& topic, size_t end) {
  SLIP_ASSIGN_OR_RETURN(const std::optional<size_t> found,
                        FindLast(topic, end, [](const TopicAtRestorePoint* then) { return then != nullptr; }));
  if (end == 0 || found == end - 1) return found;
  const auto deleted =
      FindDeletedTopics(history_, history_.restore_points[std::min(end, history_.restore_points.size() - 1)].entry);
  if (!deleted.contains(topic)) return found;
  SLIP_ASSIGN_OR_RETURN(const RestorePointSummary* const last,
                        LastRestorePointBefore(catalog_, history_, topic, deleted.at(topic)));
  const size_t index = last == nullptr ? end : static_cast<size_t>(last - history_.restore_points.data());
  return index < end ? std::max(found, std::optional(index)) : found;
}

TopicRestorePoints::Found TopicRestorePoints::FindBeforeLife(const std::string& topic, size_t restore_point) {
  SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const life, At(topic, restore_point));
  return FindLast(topic, restore_point, [life](const TopicAtRestorePoint* then) {
    return then == nullptr || then->described.id != life->described.id;
  });
}

}  // namespace slipstream
