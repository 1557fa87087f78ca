#include "backup/restore_plan.h"

#include <absl/container/flat_hash_map.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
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

}  // namespace

absl::StatusOr<BackupHistory> ReadHistory(const Catalog& catalog) {
  int64_t oldest = 0;  // the entry of the oldest moment
  if (catalog.oldest_state() > 0) {
    SLIP_ASSIGN_OR_RETURN(const CatalogHead head, catalog.HeadAt(catalog.oldest_state()));
    if (head.moment) oldest = head.moment->summary.entry;
  }
  BackupHistory history;
  SLIP_RETURN_IF_ERROR(catalog.ForEachAddition([&](const CatalogEntry& entry) {
    for (const MomentSummary& moment : entry.moments)
      if (moment.entry >= oldest) history.moments.push_back(moment);
    // The state that listed the oldest moment may be pruned.
    if (history.moments.empty() && entry.moment && entry.moment->entry >= oldest) history.moments = {*entry.moment};
    for (const BackupEvent& event : entry.events)
      if (event.entry >= oldest) history.events.push_back(event);
  }));
  if (!catalog.horizons().empty()) history.marked = MomentsBeforeThatOf(history.moments, catalog.horizons().back());
  return history;
}

absl::StatusOr<Moment> ReadMoment(const Catalog& catalog, const MomentSummary& summary) {
  const std::optional<Moment>& newest = catalog.head().moment;
  if (newest && newest->summary.entry == summary.entry) return *newest;
  SLIP_ASSIGN_OR_RETURN(CatalogHead head, catalog.HeadAt(std::max(summary.entry, catalog.oldest_state())));
  if (!head.moment || head.moment->summary.entry != summary.entry)
    return absl::DataLossError(absl::StrCat(catalog.store().location(), " lacks the moment of entry ", summary.entry));
  return *std::move(head.moment);
}

bool BelongsToMark(const StoredRange& range, const PartitionMark& mark) {
  return range.to > mark.start && range.from < mark.lineage.EndOf(range.branch);
}

std::vector<size_t> RestorePlan::RangesOf(const std::function<bool(const TopicPartition&)>& is_wanted) const {
  std::vector<size_t> wanted;
  for (size_t i = 0; i < ranges.size(); ++i)
    if (is_wanted(*ranges[i].partition)) wanted.push_back(i);
  return wanted;
}

absl::StatusOr<RestorePlan> PlanRestore(const Catalog& catalog, Moment moment, const PartitionChooser& is_chosen) {
  RestorePlan plan;
  plan.summary = moment.summary;
  plan.source.groups = std::move(moment.source.groups);
  absl::flat_hash_map<const PlannedPartition*, Offset> reached;
  for (auto& [name, mark] : moment.marks) {
    if (!IsInternalTopic(name.topic)) {
      SLIP_ASSIGN_OR_RETURN(const bool is_wanted, is_chosen(name));
      if (!is_wanted) continue;
      plan.source.topics.try_emplace(name.topic, moment.source.topics[name.topic]);
    }
    reached[&plan.partitions[name]] = mark.start;
    plan.partitions[name].mark = std::move(mark);
  }
  const auto add_range = [&](const DataObject& object, const StoredRange& range) {
    const auto found = plan.partitions.find(range.partition);
    if (found == plan.partitions.end()) return;
    PlannedPartition& partition = found->second;
    const Offset end = std::min({range.to, partition.mark.end, partition.mark.lineage.EndOf(range.branch)});
    if (!BelongsToMark(range, partition.mark) || range.from >= end || partition.mark.start >= end) return;
    NoteHole(partition, std::exchange(reached[&partition], end), range.from);
    if (plan.objects.empty() || plan.objects.back().name != object.name)
      plan.objects.push_back({object.name, object.size});
    partition.ranges.push_back(plan.ranges.size());
    plan.ranges.push_back({&found->first, plan.objects.size() - 1, range.position, range.size, range.crc,
                           std::max(range.from, partition.mark.start), end});
  };
  SLIP_RETURN_IF_ERROR(catalog.ForEachAddition([&](const CatalogEntry& entry) {
    for (const DataObject& object : entry.objects)
      for (const StoredRange& range : object.ranges) add_range(object, range);
  }));
  for (auto& [name, partition] : plan.partitions) NoteHole(partition, reached[&partition], partition.mark.end);
  return plan;
}

absl::Status CheckObjects(ObjectStore& store, const std::vector<StoredObject>& objects) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<StoredObject> stored, store.List(kDataFolder, ""));
  std::vector<std::string> faults;
  for (const StoredObject& object : objects) {
    const auto found = std::ranges::lower_bound(stored, object.name, {}, &StoredObject::name);
    if (found == stored.end() || found->name != object.name)
      faults.push_back(absl::StrCat(object.name, " is missing"));
    else if (found->size != object.size)
      faults.push_back(absl::StrCat(object.name, " has ", found->size, " bytes instead of ", object.size));
  }
  if (faults.empty()) return absl::OkStatus();
  const size_t more = faults.size() - std::min(faults.size(), kObjectsNamedMax);
  faults.resize(faults.size() - more);
  return absl::DataLossError(absl::StrCat(
      store.location(), " is damaged: ", absl::StrJoin(faults, ", "),
      more > 0 ? absl::StrCat(", and ", more, " more") : "",
      ". A rule of the bucket may have deleted objects; with versioning, restore them. Other topics and moments may be "
      "whole"));
}

}  // namespace slipstream
