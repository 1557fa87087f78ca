#include "backup/prune.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <mutex>
#include <optional>
#include <utility>

#include "backup/json_forms.h"
#include "backup/restore_plan.h"
#include "log/in_parallel.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr size_t kDeletesAtOnce = 8;

struct Horizon {
  int64_t state = 0;  // 0: there is none
  Timestamp moment;
};

// Returns the newest state whose moment is at or before `time`.
absl::StatusOr<Horizon> FindHorizon(const Catalog& catalog, Timestamp time) {
  Horizon horizon;
  SLIP_RETURN_IF_ERROR(catalog.ForEachAddition([&](const CatalogEntry& entry) {
    const int64_t number = entry.header.number;
    if (entry.moment && entry.moment->time <= time && std::ranges::binary_search(catalog.states(), number))
      horizon = {number, entry.moment->time};
  }));
  return horizon;
}

// Returns the newest horizon that was noted at or before `time`, or whose entries are deleted already; 0: there is
// none.
absl::StatusOr<int64_t> FindDueHorizon(ObjectStore& store, Timestamp time) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<int64_t> horizons, ListNumbers(store, kHorizonFolder));
  SLIP_ASSIGN_OR_RETURN(const std::vector<int64_t> entries, ListNumbers(store, kLogFolder));
  for (auto number = horizons.rbegin(); number != horizons.rend(); ++number) {
    if (!entries.empty() && entries.front() == *number) return *number;
    SLIP_ASSIGN_OR_RETURN(const std::string text, store.Read(NumberedName(kHorizonFolder, *number)));
    const nlohmann::json note = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
    if (note.is_object() && note.contains("time") && note["time"].is_number_integer() && note["time"] <= time.value)
      return *number;
  }
  return 0;
}

// Returns true for an object of a writer that can store no entry any more, since a later one has begun.
bool IsOfEarlierWriter(absl::string_view name, const BackupWriter& last) {
  name.remove_prefix(absl::string_view(kDataFolder).size());
  int64_t first_entry = 0;
  return absl::SimpleAtoi(name.substr(0, name.find('-')), &first_entry) && first_entry < last.first_entry;
}

// Returns the data objects that are in the store, and that nobody needs or will name.
absl::StatusOr<std::vector<StoredObject>> FindGarbage(const Catalog& catalog, const ObjectNeeds& needs) {
  absl::flat_hash_set<absl::string_view> needed, unneeded;
  for (const StoredObject& object : needs.needed) needed.insert(object.name);
  for (const StoredObject& object : needs.unneeded) unneeded.insert(object.name);
  SLIP_ASSIGN_OR_RETURN(std::vector<StoredObject> stored, catalog.store().List(kDataFolder, ""));
  std::erase_if(stored, [&](const StoredObject& object) {
    return needed.contains(object.name) ||
           !(unneeded.contains(object.name) || IsOfEarlierWriter(object.name, catalog.head().header.writer));
  });
  return stored;
}

absl::Status DeleteAll(ObjectStore& store, const std::vector<std::string>& names) {
  std::mutex mutex;
  absl::Status first_error;
  InParallel(names.size(), kDeletesAtOnce, [&](size_t i) {
    if (const std::lock_guard lock(mutex); !first_error.ok()) return;
    const absl::Status deleted = store.Delete(names[i]);
    const std::lock_guard lock(mutex);
    first_error.Update(deleted);
  });
  return first_error;
}

// Deletes the data objects first: if that is interrupted, the states still say that nobody needs them.
absl::Status DeleteGarbage(ObjectStore& store, int64_t horizon, const ObjectNeeds& needs,
                           const std::vector<StoredObject>& garbage) {
  std::vector<std::string> names;
  for (const StoredObject& object : garbage) names.push_back(object.name);
  SLIP_RETURN_IF_ERROR(DeleteAll(store, std::exchange(names, {})));
  for (const char* folder : {kLogFolder, kHorizonFolder}) {
    SLIP_ASSIGN_OR_RETURN(const std::vector<int64_t> numbers, ListNumbers(store, folder));
    for (const int64_t number : numbers)
      if (number < horizon) names.push_back(NumberedName(folder, number));
  }
  SLIP_RETURN_IF_ERROR(DeleteAll(store, std::exchange(names, {})));
  for (const int64_t state : needs.unneeded_states) names.push_back(NumberedName(kStateFolder, state));
  return DeleteAll(store, names);
}

uint64_t BytesOf(const std::vector<StoredObject>& objects) {
  uint64_t bytes = 0;
  for (const StoredObject& object : objects) bytes += object.size;
  return bytes;
}

// If a lost state had named a needed object, the object would look like one that no entry has ever named.
absl::Status CheckThatCatalogHas(const Catalog& catalog, const Moment& moment) {
  SLIP_ASSIGN_OR_RETURN(const RestorePlan plan,
                        PlanRestore(catalog, moment, [](const TopicPartition&) { return true; }));
  for (const auto& [name, partition] : plan.partitions)
    if (partition.lacks_ranges)
      return absl::DataLossError(
          absl::StrCat("the catalog of ", catalog.store().location(), " has lost entries about ", name.ToString()));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ObjectNeeds> FindNeeds(const Catalog& catalog, int64_t horizon) {
  SLIP_RETURN_IF_ERROR(catalog.damage());
  std::optional<Moment> oldest;
  if (horizon > 0) {
    SLIP_ASSIGN_OR_RETURN(CatalogHead head, catalog.HeadAt(horizon));
    oldest = std::move(head.moment);
  }
  if (oldest) SLIP_RETURN_IF_ERROR(CheckThatCatalogHas(catalog, *oldest));
  const auto is_in = [](const std::optional<Moment>& moment, const StoredRange& range) {
    const auto mark = moment->marks.find(range.partition);
    return mark != moment->marks.end() && BelongsToMark(range, mark->second);
  };
  // Later moments begin no earlier in a partition, and their branches are new or descend from those of `oldest`. So
  // the newest moment adds nothing, unless that rule has a flaw.
  const auto is_needed = [&](const StoredRange& range) {
    return !oldest || range.branch > oldest->summary.last_branch || is_in(oldest, range) ||
           is_in(catalog.head().moment, range);
  };
  ObjectNeeds needs;
  absl::Status hole;
  int64_t seen = horizon;
  const auto sort_objects = [&](const CatalogEntry& entry) {
    if (entry.first > seen + 1)
      hole.Update(absl::DataLossError(absl::StrCat("the catalog of ", catalog.store().location(), " lacks entries ",
                                                   seen + 1, " to ", entry.first - 1)));
    seen = std::max(seen, entry.header.number);
    const size_t needed_before = needs.needed.size();
    for (const DataObject& object : entry.objects)
      (std::ranges::any_of(object.ranges, is_needed) ? needs.needed : needs.unneeded)
          .push_back({object.name, object.size});
    const int64_t number = entry.header.number;
    if (number < horizon && needs.needed.size() == needed_before &&
        std::ranges::binary_search(catalog.states(), number))
      needs.unneeded_states.push_back(number);
  };
  SLIP_RETURN_IF_ERROR(catalog.ForEachAddition(sort_objects));
  SLIP_RETURN_IF_ERROR(hole);
  return needs;
}

absl::StatusOr<PruneResult> PruneBackup(ObjectStore& store, const PruneOptions& options) {
  SLIP_ASSIGN_OR_RETURN(const Catalog catalog, Catalog::Open(store));
  const int64_t keep_ms = options.keep.count() >= 0 ? options.keep.count() : catalog.head().header.writer.keep_ms;
  if (keep_ms < 0)
    return absl::InvalidArgumentError("the backup runs without --keep, so say how long to keep: --keep 30d");
  const Timestamp now = TimeOf(store);
  SLIP_ASSIGN_OR_RETURN(const Horizon horizon, FindHorizon(catalog, {now.value - keep_ms}));
  // An earlier prune has noted more. If its time was a mistake, its note must not come due now.
  if (horizon.state < catalog.horizon())
    return PruneResult{.note = NumberedName(kHorizonFolder, catalog.horizon()), .keeps_more_than_note = true};
  SLIP_ASSIGN_OR_RETURN(int64_t due, FindDueHorizon(store, {now.value - options.grace.count()}));
  if (options.grace.count() == 0) due = std::max(due, horizon.state);
  const auto find_needs = [&](int64_t state) -> absl::StatusOr<ObjectNeeds> {
    absl::StatusOr<ObjectNeeds> needs = FindNeeds(catalog, state);
    return needs.ok() ? std::move(needs) : Annotate(needs.status(), "nothing is deleted");
  };
  SLIP_ASSIGN_OR_RETURN(const ObjectNeeds needs, find_needs(due));
  SLIP_ASSIGN_OR_RETURN(const std::vector<StoredObject> garbage, FindGarbage(catalog, needs));
  PruneResult result{.oldest = horizon.moment, .deleted = garbage.size(), .deleted_bytes = BytesOf(garbage)};
  if (horizon.state > due) {
    SLIP_ASSIGN_OR_RETURN(const ObjectNeeds later, find_needs(horizon.state));
    result.noted = later.unneeded.size() - needs.unneeded.size();
    result.noted_bytes = BytesOf(later.unneeded) - BytesOf(needs.unneeded);
  }
  if (options.dry_run) return result;
  if (horizon.state > catalog.horizon()) {
    result.note = NumberedName(kHorizonFolder, horizon.state);
    const std::string note = JsonText({{"format", kBackupFormat}, {"time", now}});
    const absl::string_view content = note;
    const absl::Status noted = store.Create(result.note, {&content, 1}, ObjectKind::kCatalog);
    if (!noted.ok() && !absl::IsAlreadyExists(noted)) return noted;
  }
  SLIP_RETURN_IF_ERROR(DeleteGarbage(store, due, needs, garbage));
  return result;
}

}  // namespace slipstream
