#include "backup/restore_plan.h"

#include <absl/container/flat_hash_map.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "log/status.h"

namespace slipstream {
namespace {

constexpr size_t kObjectsNamedMax = 3;

// Notes that the ranges of a partition go on at `next`, after those so far have reached `reached`.
void NoteHole(PlannedPartition& partition, Offset reached, Offset next) {
  PartitionMark& mark = partition.mark;
  for (const OffsetRange& gap : mark.gaps)
    if (gap.from <= reached) reached = std::max(reached, gap.to);
  if (reached >= next) return;
  mark.gaps.push_back({reached, next});
  partition.lacks_ranges = true;
}

struct PartitionInPlanning {
  const TopicPartition* name = nullptr;
  PlannedPartition* planned = nullptr;
  Offset reached;

  // Takes the partition's next range in the catalog. nullopt: the mark needs none of its batches.
  std::optional<PlannedRange> Reach(const StoredRange& range, size_t object) {
    const PartitionMark& mark = planned->mark;
    const Offset from = std::max(range.from, mark.start);
    const Offset end = std::min({range.to, mark.end, mark.lineage.EndOf(range.branch)});
    if (from >= end) return std::nullopt;
    NoteHole(*planned, std::exchange(reached, end), from);
    return PlannedRange{name, object, range.position, range.size, range.crc, from, end};
  }
};

}  // namespace

absl::StatusOr<BackupHistory> ReadHistory(const Catalog& catalog) {
  int64_t oldest = 0;  // the entry of the oldest restore point
  if (catalog.oldest_state() > 0) {
    SLIP_ASSIGN_OR_RETURN(const CatalogHead head, catalog.HeadAt(catalog.oldest_state()));
    if (head.restore_point) oldest = head.restore_point->summary.entry;
    if (!head.damage.ok()) oldest = catalog.oldest_state();
  }
  BackupHistory history;
  const auto add = [&](const CatalogEntry& entry, CatalogPart) {
    for (const RestorePointSummary& restore_point : entry.restore_points)
      if (restore_point.entry >= oldest) history.restore_points.push_back(restore_point);
    // The state that listed the oldest restore point may be pruned.
    if (history.restore_points.empty() && entry.restore_point && entry.restore_point->entry >= oldest)
      history.restore_points = {*entry.restore_point};
    for (const BackupEvent& event : entry.events)
      if (event.entry >= oldest) history.events.push_back(event);
  };
  SLIP_RETURN_IF_ERROR(catalog.ForEachPart(add, EntryDetail::kWithoutRanges));
  if (!catalog.horizons().empty())
    history.marked = RestorePointsBeforeThatOf(history.restore_points, catalog.horizons().back());
  return history;
}

absl::StatusOr<RestorePoint> ReadRestorePoint(const Catalog& catalog, const RestorePointSummary& summary) {
  const std::optional<RestorePoint>& newest = catalog.head().restore_point;
  if (newest && newest->summary.entry == summary.entry) return *newest;
  SLIP_ASSIGN_OR_RETURN(CatalogHead head, catalog.HeadAt(std::max(summary.entry, catalog.oldest_state())));
  const auto next_state = std::ranges::upper_bound(catalog.states(), summary.entry);
  if (!head.damage.ok() && next_state != catalog.states().end()) {  // a run's last restore point is in its state too
    SLIP_ASSIGN_OR_RETURN(CatalogHead later, catalog.HeadAt(*next_state));
    if (later.restore_point && later.restore_point->summary.entry == summary.entry) head = std::move(later);
  }
  if (!head.restore_point || head.restore_point->summary.entry != summary.entry)
    return absl::DataLossError(
        absl::StrCat(catalog.store().location(), " lacks the restore point of entry ", summary.entry));
  return *std::move(head.restore_point);
}

bool BelongsToMark(const StoredRange& range, const PartitionMark& mark) {
  return range.to > mark.start && range.from < mark.lineage.EndOf(range.branch);
}

absl::StatusOr<RestorePlan> PlanRestore(const Catalog& catalog, RestorePoint restore_point,
                                        const PartitionChooser& is_chosen,
                                        const std::function<bool(const DataObject&)>& is_read,
                                        const PartVisitor& on_part) {
  RestorePlan plan;
  plan.summary = restore_point.summary;
  plan.source.groups = std::move(restore_point.source.groups);
  absl::flat_hash_map<TopicPartition, PartitionInPlanning> chosen;
  for (auto& [name, mark] : restore_point.marks) {
    if (!IsInternalTopic(name.topic)) {
      SLIP_ASSIGN_OR_RETURN(const bool is_wanted, is_chosen(name));
      if (!is_wanted) continue;
      plan.source.topics.try_emplace(name.topic, restore_point.source.topics[name.topic]);
    }
    auto& [planned_name, planned] = *plan.partitions.try_emplace(name).first;
    chosen[name] = {&planned_name, &planned, mark.start};
    planned.mark = std::move(mark);
  }
  const auto add = [&](const DataObject& object) {
    const bool reads = !is_read || is_read(object);
    std::optional<PlannedRange> before;
    PlannedRange first;  // of its download
    for (const StoredRange& stored : object.ranges) {
      const auto found = chosen.find(stored.partition);
      if (found == chosen.end()) continue;
      const std::optional<PlannedRange> range = found->second.Reach(stored, plan.objects.size());
      if (!range || !reads) continue;
      found->second.planned->ranges.Add(*range);
      if (!before || !SharesDownload(first, *before, *range)) {
        first = *range;
        plan.requests += RequestsForDownload(range->size);
      }
      before = range;
    }
    if (before) plan.objects.push_back({object.name, before->position + before->size});
  };
  SLIP_RETURN_IF_ERROR(catalog.ForEachPart([&](const CatalogEntry& entry, CatalogPart part) {
    std::ranges::for_each(entry.objects, add);
    if (on_part) on_part(entry, part);
  }));
  for (const auto& [name, each] : chosen) NoteHole(*each.planned, each.reached, each.planned->mark.end);
  return plan;
}

absl::Status CheckObjects(ObjectStore& store, const std::vector<StoredObject>& objects, bool may_be_larger) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<StoredObject> stored, store.List(kDataFolder, ""));
  std::vector<std::string> faults;
  for (const StoredObject& object : objects) {
    const auto found = std::ranges::lower_bound(stored, object.name, {}, &StoredObject::name);
    if (found == stored.end() || found->name != object.name)
      faults.push_back(absl::StrCat(object.name, " is missing"));
    else if (may_be_larger ? found->size < object.size : found->size != object.size)
      faults.push_back(absl::StrCat(object.name, " has ", found->size, " bytes instead of ",
                                    may_be_larger ? "at least " : "", object.size));
  }
  if (faults.empty()) return absl::OkStatus();
  const size_t more = faults.size() - std::min(faults.size(), kObjectsNamedMax);
  faults.resize(faults.size() - more);
  return absl::DataLossError(absl::StrCat(store.location(), " is damaged: ", absl::StrJoin(faults, ", "),
                                          more > 0 ? absl::StrCat(", and ", more, " more") : "",
                                          ". A rule of the bucket may have deleted objects; with versioning, restore "
                                          "them. Other topics and restore points may be intact"));
}

}  // namespace slipstream
