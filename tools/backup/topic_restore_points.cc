#include "tools/backup/topic_restore_points.h"

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "tools/backup/topic_history.h"

namespace slipstream {
namespace {

// Longer steps end at their multiples. So the searches of all topics read the same restore points, wherever they begin.
constexpr size_t kUnalignedStepMax = 8;

size_t StepBackFrom(size_t end, size_t step) {
  const size_t next = end - std::min(step, end);
  return step > kUnalignedStepMax ? next - next % step : next;
}

// Returns true if a lost entry had the only mark of a partition. A topic that seems absent may then have existed.
bool HasLostMarks(const RestorePoint& restore_point) {
  const auto is_counted = [](const auto& mark) { return !IsInternalTopic(mark.first.topic); };
  return std::cmp_less(std::ranges::count_if(restore_point.marks, is_counted), restore_point.summary.partitions);
}

}  // namespace

bool KnowsRecordsOf(const TopicAtRestorePoint& newer, const TopicAtRestorePoint& older) {
  const bool has_same_id = newer.described.id == older.described.id;
  const auto is_known = [&](const auto& each) {
    const auto found = newer.marks.find(each.first);
    if (found == newer.marks.end()) return false;
    // After a lost entry the description may be missing or outdated.
    if (!has_same_id && !each.second.end_is_unknown) return false;

    const Lineage& lineage = each.second.lineage;
    const BranchId oldest = lineage.ancestors.empty() ? lineage.branch : lineage.ancestors.front().branch;
    // Without ids only the branches tell two topics of one name apart.
    const bool has_them_itself =
        has_same_id && !newer.described.id.IsZero() && found->second.start <= each.second.start;
    return has_them_itself || found->second.lineage.EndOf(oldest) >= Offset{0};
  };
  return std::ranges::all_of(older.marks, is_known);
}

absl::StatusOr<const TopicAtRestorePoint*> TopicRestorePoints::At(const std::string& topic, size_t restore_point) {
  if (!read_.contains(restore_point)) {
    SLIP_ASSIGN_OR_RETURN(const auto whole,
                          ShareRestorePoint(catalog_, history_, history_.restore_points[restore_point]));
    std::map<std::string, TopicAtRestorePoint>& topics = read_[restore_point];
    for (const auto& [name, mark] : whole->marks) {
      if (!topics_.contains(name.topic)) continue;
      const auto [of_topic, is_first] = topics.try_emplace(name.topic);
      if (is_first && whole->source.topics.contains(name.topic))
        of_topic->second.described = whole->source.topics.at(name.topic);
      of_topic->second.marks[name.partition] = mark;
    }
    if (HasLostMarks(*whole))
      for (const std::string& name : topics_) topics.try_emplace(name);
  }
  const auto found = read_.at(restore_point).find(topic);
  if (found == read_.at(restore_point).end()) return nullptr;
  if (found->second.marks.empty())
    return absl::DataLossError("the catalog has lost an entry that may describe topic " + topic);
  return &found->second;
}

// Goes back in steps that double until a restore point passes,
// and then halves the distance to the last one that did not.
TopicRestorePoints::Found TopicRestorePoints::FindLast(const std::string& topic, size_t end, const Test& passes) {
  std::optional<size_t> passed;
  for (size_t step = 1; end > (passed ? *passed + 1 : 0); step *= 2) {
    const size_t restore_point = passed ? *passed + (end - *passed) / 2 : StepBackFrom(end, step);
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
    return then == nullptr || (then->described.id != life->described.id && !KnowsRecordsOf(*life, *then));
  });
}

absl::StatusOr<size_t> TopicRestorePoints::FindFirstInReach(const std::string& topic, size_t newest, size_t from) {
  SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const reader, At(topic, newest));
  const auto is_out_of_reach = [reader](const TopicAtRestorePoint* then) {
    return then == nullptr || !KnowsRecordsOf(*reader, *then);
  };
  const Found before = FindLast(topic, from, is_out_of_reach);
  if (before.ok()) return *before ? **before + 1 : 0;

  // The records do not depend on the restore points in between.
  if (!absl::IsDataLoss(before.status())) return before.status();
  SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const oldest, At(topic, 0));
  if (is_out_of_reach(oldest)) return before.status();
  return size_t{0};
}

}  // namespace slipstream
