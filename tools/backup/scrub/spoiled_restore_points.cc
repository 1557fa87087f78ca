#include "tools/backup/scrub/spoiled_restore_points.h"

#include <absl/functional/function_ref.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

// Returns true if `test` does for any offsets that the restore point takes from one branch.
bool AnyStretchOf(const RestorePoint& restore_point, absl::FunctionRef<bool(BranchId, OffsetRange)> test) {
  for (const auto& [name, mark] : restore_point.marks) {
    const std::vector<Ancestor>& ancestors = mark.lineage.ancestors;
    for (Offset from = mark.start; from < mark.end;) {
      const auto gap = std::ranges::find_if(mark.gaps, [from](const OffsetRange& each) { return each.to > from; });
      if (gap != mark.gaps.end() && gap->from <= from) {
        from = gap->to;
        continue;
      }
      const auto holder = std::ranges::find_if(ancestors, [from](const Ancestor& each) { return each.end > from; });
      const Offset to = std::min({mark.end, gap == mark.gaps.end() ? mark.end : gap->from,
                                  holder == ancestors.end() ? mark.end : holder->end});
      if (test(holder == ancestors.end() ? mark.lineage.branch : holder->branch, {from, to})) return true;
      from = to;
    }
  }
  return false;
}

// Walks from one state that can be read to the next.
class SpoiledRestorePointWalk {
 public:
  SpoiledRestorePointWalk(const Catalog& catalog, int64_t oldest, const StoreLosses& losses)
      : catalog_(catalog), oldest_(oldest), losses_(losses) {}

  void Take(const CatalogEntry& entry, CatalogPart part) {
    for (const RestorePointSummary& restore_point : entry.restore_points)
      if (restore_point.entry >= oldest_) restore_points_.push_back(restore_point.entry);
    if (part == CatalogPart::kEntryOfLostState) return;
    const bool is_state = part == CatalogPart::kState;
    CatalogHead of_state;
    if (is_state && entry.header.number >= oldest_) of_state.Apply(entry);
    const std::optional<RestorePoint>& last = is_state ? of_state.restore_point : catalog_.head().restore_point;
    const bool is_spoiled = last && last->summary.entry >= oldest_ && IsSpoiled(*last);
    if (is_spoiled) spoiled_.insert(last->summary.entry);
    if (is_state && last) std::erase(restore_points_, last->summary.entry);  // it needs no entry
    if (!restore_points_.empty()) failure_.Update(JudgeRestorePointsBetween(entry.header.number, is_spoiled));
    restore_points_.clear();
    state_ = entry.header.number;
    was_spoiled_ = is_spoiled;
  }

  absl::StatusOr<std::set<int64_t>> Finish() && {
    SLIP_RETURN_IF_ERROR(failure_);
    return std::move(spoiled_);
  }

 private:
  bool IsSpoiled(const RestorePoint& restore_point) const {
    return losses_.lost.HasAnyOf(restore_point) || !losses_.named.HasAllOf(restore_point);
  }

  // A restore needs all entries from the state up to its restore point.
  int64_t FirstLostEntry() const {
    if (state_ < catalog_.oldest_state()) return state_ + 1;
    const auto series = losses_.entries.upper_bound(state_);
    return series == losses_.entries.end() ? std::numeric_limits<int64_t>::max() : series->second;
  }

  absl::Status JudgeRestorePointsBetween(int64_t next_state, bool is_next_spoiled) {
    const int64_t spoiled_from = was_spoiled_ && is_next_spoiled ? 0 : FirstLostEntry();
    for (; !restore_points_.empty() && restore_points_.back() >= spoiled_from; restore_points_.pop_back())
      spoiled_.insert(restore_points_.back());
    const auto named = losses_.entries_of_objects.upper_bound(state_);
    const bool has_damage = named != losses_.entries_of_objects.end() && *named <= next_state;
    if (restore_points_.empty() || !(was_spoiled_ || is_next_spoiled || has_damage)) return absl::OkStatus();
    return catalog_.ForEachRestorePoint(state_, restore_points_.back(), [this](const RestorePoint& restore_point) {
      if (IsSpoiled(restore_point)) spoiled_.insert(restore_point.summary.entry);
    });
  }

  const Catalog& catalog_;
  const int64_t oldest_;
  const StoreLosses& losses_;
  int64_t state_ = 0;
  bool was_spoiled_ = false;             // its restore point
  std::vector<int64_t> restore_points_;  // since then
  std::set<int64_t> spoiled_;
  absl::Status failure_;
};

}  // namespace

void BranchOffsets::Add(const StoredRange& range) {
  std::vector<OffsetRange>& stretches = stretches_[range.branch];
  const auto later = std::ranges::upper_bound(stretches, range.from, {}, &OffsetRange::from);
  auto joined = later;
  if (later != stretches.begin() && (later - 1)->to >= range.from)
    --joined;
  else
    joined = stretches.insert(later, {range.from, range.to});
  joined->to = std::max(joined->to, range.to);
  auto end = joined + 1;
  for (; end != stretches.end() && end->from <= joined->to; ++end) joined->to = std::max(joined->to, end->to);
  stretches.erase(joined + 1, end);
}

const OffsetRange* BranchOffsets::FindAfter(BranchId branch, Offset offset) const {
  const auto found = stretches_.find(branch);
  if (found == stretches_.end()) return nullptr;
  const auto stretch = std::ranges::upper_bound(found->second, offset, {}, &OffsetRange::to);
  return stretch == found->second.end() ? nullptr : &*stretch;
}

bool BranchOffsets::HasAllOf(const RestorePoint& restore_point) const {
  return !AnyStretchOf(restore_point, [this](BranchId branch, OffsetRange wanted) {
    const OffsetRange* const found = FindAfter(branch, wanted.from);
    return found == nullptr || found->from > wanted.from || found->to < wanted.to;
  });
}

bool BranchOffsets::HasAnyOf(const RestorePoint& restore_point) const {
  return AnyStretchOf(restore_point, [this](BranchId branch, OffsetRange wanted) {
    const OffsetRange* const found = FindAfter(branch, wanted.from);
    return found != nullptr && found->from < wanted.to;
  });
}

absl::StatusOr<std::set<int64_t>> FindSpoiledRestorePoints(const Catalog& catalog, int64_t oldest,
                                                           const StoreLosses& losses) {
  SpoiledRestorePointWalk walk(catalog, oldest, losses);
  SLIP_RETURN_IF_ERROR(catalog.ForEachPart(
      [&walk](const CatalogEntry& entry, CatalogPart part) { walk.Take(entry, part); }, EntryDetail::kAll));
  return std::move(walk).Finish();
}

}  // namespace slipstream
