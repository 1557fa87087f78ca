#include "tools/restore/restore_ranges.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "settings/time/point_in_time.h"
#include "tools/backup/read/record_survey.h"

namespace slipstream {
namespace {

constexpr int64_t kRangeClockLeadMs = 5 * 60'000;  // of a producer's clock over the store's
constexpr size_t kFirstRangesOfSearch = 64;        // most searches for a time end within them

// A backup has no index of timestamps. But the records of an earlier restore point were written before its time.
absl::StatusOr<PartitionRanges> SkipRestorePointsBefore(Timestamp time, const OpenedBackup& backup,
                                                        const RestorePointSummary& summary, PartitionRanges ranges) {
  const Timestamp before{std::min(time.value - kRangeClockLeadMs, summary.time.value)};
  const RestorePointSummary* const found = RestorePointAt(backup.history.restore_points, before, TimeOf(*backup.store));
  if (found == nullptr) return ranges;
  const auto read = backup.Read(*found);
  if (absl::IsDataLoss(read.status())) return ranges;  // the search only takes longer
  SLIP_RETURN_IF_ERROR(read.status());
  const RestorePoint& earlier = **read;
  SLIP_ASSIGN_OR_RETURN(const auto restore_point, backup.Read(summary));
  for (auto& [name, range] : ranges) {
    const auto then = earlier.marks.find(name);
    if (then == earlier.marks.end()) continue;
    const Offset end =
        std::min(then->second.end, restore_point->marks.at(name).lineage.EndOf(then->second.lineage.branch));
    range.from = std::clamp(end, range.from, range.to);
  }
  return ranges;
}

absl::StatusOr<std::map<TopicPartition, PlaceOfTime>> FindTimeInRanges(Timestamp time, const OpenedBackup& backup,
                                                                       const RestorePointSummary& summary,
                                                                       const PartitionRanges& ranges) {
  std::map<TopicPartition, PlaceOfTime> places;
  if (ranges.empty()) return places;
  SLIP_ASSIGN_OR_RETURN(PartitionRanges searched, SkipRestorePointsBefore(time, backup, summary, ranges));
  for (PlanScope scope = PlanScope::kFirstRecords; !searched.empty(); scope = PlanScope::kRecords) {
    SLIP_ASSIGN_OR_RETURN(const RestorePlan plan, PlanRanges(backup, summary, searched, scope));
    SLIP_ASSIGN_OR_RETURN(const auto found,
                          WithBackupExitCode(FindPlacesOfTime(*backup.store, plan, time), ExitCode::kCannotStart));
    searched.clear();
    for (const auto& [name, place] : found) {
      places[name] = place;
      const PlannedPartition& partition = plan.partitions.at(name);
      const bool is_partial = scope == PlanScope::kFirstRecords && partition.ranges.size() == kFirstRangesOfSearch;
      if (is_partial && place.found == partition.mark.end) searched[name] = {place.after_earlier, ranges.at(name).to};
    }
  }
  return places;
}

}  // namespace

absl::StatusOr<Timestamp> ParseRangeTime(const std::string& text) {
  SLIP_ASSIGN_OR_RETURN(const std::optional<Timestamp> time, ParsePointInTime(text));
  if (time) return *time;
  return absl::InvalidArgumentError("must be a time, such as '2026-12-22 14:29' or '2h ago'");
}

absl::Status CheckRangeFlags(const RestoreRequest& request) {
  if (request.to_offset && request.from_offset.value_or(0) >= *request.to_offset)
    return UsageError("--to-offset must be above the first offset, since --to-offset is exclusive");
  if (request.from_time.empty() || request.to_time.empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const Timestamp to, BlameFlag("--to-time", ParseRangeTime(request.to_time)));
  SLIP_ASSIGN_OR_RETURN(const Timestamp from, BlameFlag("--from-time", ParseRangeTime(request.from_time)));
  return from < to ? absl::OkStatus() : UsageError("--to-time must be later than --from-time");
}

std::string RangeFlagsOf(const RestoreRequest& request) {
  std::vector<std::string> words;
  if (!request.from_time.empty()) words.push_back(absl::StrCat("--from-time '", request.from_time, "'"));
  if (request.from_offset) words.push_back(absl::StrCat("--from-offset ", *request.from_offset));
  if (!request.to_time.empty()) words.push_back(absl::StrCat("--to-time '", request.to_time, "'"));
  if (request.to_offset) words.push_back(absl::StrCat("--to-offset ", *request.to_offset));
  return absl::StrJoin(words, " ");
}

OffsetRange LimitByOffsetFlags(OffsetRange range, const RestoreRequest& request) {
  if (request.from_offset) range.from = std::clamp(Offset{*request.from_offset}, range.from, range.to);
  if (request.to_offset) range.to = std::clamp(Offset{*request.to_offset}, range.from, range.to);
  return range;
}

// Missing offsets next to a time may have had records of the range, so the range includes them.
absl::StatusOr<PartitionRanges> LimitFromTime(const OpenedBackup& backup, const RestorePointSummary& summary,
                                              PartitionRanges ranges, Timestamp time) {
  SLIP_ASSIGN_OR_RETURN(const auto places, FindTimeInRanges(time, backup, summary, ranges));
  for (auto& [name, range] : ranges) range.from = std::clamp(places.at(name).after_earlier, range.from, range.to);
  return ranges;
}

absl::StatusOr<PartitionRanges> LimitByTimeFlags(const OpenedBackup& backup, const RestorePointSummary& summary,
                                                 PartitionRanges ranges, const RestoreRequest& request,
                                                 const WarningSink& warn) {
  if (!request.from_time.empty()) {
    SLIP_ASSIGN_OR_RETURN(const Timestamp from, ParseRangeTime(request.from_time));
    SLIP_ASSIGN_OR_RETURN(ranges, LimitFromTime(backup, summary, std::move(ranges), from));
  }
  if (request.to_time.empty()) return ranges;
  SLIP_ASSIGN_OR_RETURN(const Timestamp to, ParseRangeTime(request.to_time));
  SLIP_ASSIGN_OR_RETURN(const auto places, FindTimeInRanges(to, backup, summary, ranges));
  for (auto& [name, range] : ranges) {
    const PlaceOfTime& place = places.at(name);
    const Offset last_earlier = std::min(place.last_earlier, range.to + -1);
    range.to = std::clamp(place.found, range.from, range.to);
    if (last_earlier > place.found)
      warn(absl::StrCat(name.ToString(), ": --to-time ends before offset ", range.to.value,
                        ", but later records have earlier timestamps; --to-offset ", last_earlier.value + 1,
                        " would include the nearby ones"));
  }
  return ranges;
}

absl::StatusOr<RestorePlan> PlanRanges(const OpenedBackup& backup, const RestorePointSummary& summary,
                                       const PartitionRanges& ranges, PlanScope scope) {
  SLIP_ASSIGN_OR_RETURN(const auto whole, backup.Read(summary));
  RestorePoint restore_point;
  restore_point.summary = whole->summary;
  if (scope == PlanScope::kRestore) {
    restore_point.source.groups = whole->source.groups;
    for (const auto& [name, mark] : whole->marks)
      if (IsInternalTopic(name.topic)) restore_point.marks[name] = mark;
  }

  std::vector<TopicPartition> lowered;
  for (const auto& [name, range] : ranges) {
    if (!whole->marks.contains(name)) continue;
    if (const auto topic = whole->source.topics.find(name.topic); topic != whole->source.topics.end())
      restore_point.source.topics.insert(*topic);
    PartitionMark& mark = restore_point.marks[name] = whole->marks.at(name);
    const Offset start = range.from < range.to ? std::min(range.from, mark.end) : mark.end;
    if (start < mark.start) lowered.push_back(name);
    mark.start = start;
    std::erase_if(mark.gaps, [start](const OffsetRange& gap) { return gap.to <= start; });
    mark.end_is_unknown &= range.to >= mark.end;
  }

  const size_t ranges_max = scope == PlanScope::kFirstRecords ? kFirstRangesOfSearch : SIZE_MAX;
  SLIP_ASSIGN_OR_RETURN(RestorePlan plan, backup.PlanMarks(std::move(restore_point), ranges_max));
  // A mark does not list the gaps below its start, so a hole there is no sign of a lost entry.
  for (const TopicPartition& name : lowered) plan.partitions.at(name).lacks_ranges = false;
  return plan;
}

std::string DescribeUnendedTransaction(const TopicPartition& partition, Offset first) {
  return absl::StrCat(
      partition.ToString(), ": a transaction from offset ", first.value,
      " on is left out, since it has no end in this restore point. If a later restore point has its commit, --append "
      "without --at writes it");
}

}  // namespace slipstream
