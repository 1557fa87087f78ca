#include "tools/backup/object_needs.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "log/base/status.h"
#include "tools/backup/restore_plan.h"

namespace slipstream {
namespace {

// If a lost state had named a needed object, the object would look like one that no entry has ever named.
absl::Status CheckThatCatalogHas(const Catalog& catalog, const RestorePoint& restore_point) {
  SLIP_ASSIGN_OR_RETURN(const RestorePlan plan,
                        PlanRestore(catalog, restore_point, AnyPartition, [](const DataObject&) { return false; }));
  for (const auto& [name, partition] : plan.partitions)
    if (partition.lacks_ranges)
      return absl::DataLossError(
          absl::StrCat("the catalog of ", catalog.store().location(), " has lost entries about ", name.ToString()));
  return absl::OkStatus();
}

absl::Status StateIsLost(const Catalog& catalog, int64_t entry) {
  return absl::DataLossError(absl::StrCat("a catalog snapshot in ", catalog.store().location(), "/", kStateFolder,
                                          " (the snapshot up to catalog entry ", entry, ") is missing or damaged"));
}

}  // namespace

absl::StatusOr<ObjectNeeds> FindNeeds(const Catalog& catalog, int64_t horizon) {
  SLIP_RETURN_IF_ERROR(catalog.damage());
  std::optional<RestorePoint> oldest;
  if (horizon > 0) {
    SLIP_ASSIGN_OR_RETURN(CatalogHead head, catalog.HeadAt(horizon));
    SLIP_RETURN_IF_ERROR(head.damage);
    oldest = std::move(head.restore_point);
  }
  if (oldest) SLIP_RETURN_IF_ERROR(CheckThatCatalogHas(catalog, *oldest));
  const auto is_in = [](const std::optional<RestorePoint>& restore_point, const StoredRange& range) {
    const auto mark = restore_point->marks.find(range.partition);
    return mark != restore_point->marks.end() && BelongsToMark(range, mark->second);
  };
  // Later restore points begin no earlier in a partition, and their branches are new or descend from those of `oldest`.
  // So the newest restore point adds nothing, unless that rule has a flaw.
  const auto is_needed = [&](const StoredRange& range) {
    return !oldest || range.branch > oldest->summary.last_branch || is_in(oldest, range) ||
           is_in(catalog.head().restore_point, range);
  };
  ObjectNeeds needs;
  absl::Status hole;
  int64_t seen = horizon;
  bool has_horizon = horizon == 0;
  const auto sort_objects = [&](const CatalogEntry& entry, CatalogPart part) {
    const int64_t number = entry.header.number;
    if (entry.first > seen + 1)
      hole.Update(absl::DataLossError(absl::StrCat("the catalog of ", catalog.store().location(), " lacks entries ",
                                                   seen + 1, " to ", entry.first - 1)));
    seen = std::max(seen, number);
    const size_t needed_before = needs.needed.size();
    for (const DataObject& object : entry.objects)
      (std::ranges::any_of(object.ranges, is_needed) ? needs.needed : needs.unneeded)
          .push_back({object.name, object.size});
    const bool is_kept = number >= horizon || needs.needed.size() > needed_before;
    has_horizon |= part == CatalogPart::kState && number == horizon;
    if (is_kept && part == CatalogPart::kEntryOfLostState) needs.lost_state.Update(StateIsLost(catalog, number));
    if (!is_kept && std::ranges::binary_search(catalog.states(), number)) needs.unneeded_states.push_back(number);
  };
  SLIP_RETURN_IF_ERROR(catalog.ForEachPart(sort_objects));
  SLIP_RETURN_IF_ERROR(hole);
  if (!has_horizon) needs.lost_state.Update(StateIsLost(catalog, horizon));
  return needs;
}

}  // namespace slipstream
