#include "tools/restore/append/append_request.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>

#include "log/base/status.h"
#include "settings/printable.h"
#include "settings/time/point_in_time.h"
#include "tools/restore/restore_ranges.h"

namespace slipstream {

std::string AppendRequest::Words() const {
  if (restore.takes_last_deletion) return "--last-deletion";
  std::string words = absl::StrCat(restore.at.empty() ? "" : "--at '" + restore.at + "' ", RangeFlagsOf(restore));
  absl::StripAsciiWhitespace(&words);
  return words;
}

bool AppendRequest::IsChosen(int32_t partition) const {
  return restore.partitions.empty() || std::ranges::count(restore.partitions, partition) > 0;
}

bool AppendRequest::HasIdsOfTarget(const TopicAtRestorePoint& then) const {
  return backup.catalog.head().header.cluster_id == target.cluster_id && topic == in_use.name &&
         !then.described.id.IsZero() && !in_use.id.IsZero();
}

bool AppendRequest::IsSameTopic(const TopicAtRestorePoint* then) const {
  return then != nullptr && HasIdsOfTarget(*then) && then->described.id == in_use.id;
}

std::string AppendRequest::LifeOf(const TopicAtRestorePoint& then) const {
  return then.described.id.IsZero() ? absl::StrCat(Printable(backup.catalog.head().header.cluster_id), "/", topic)
                                    : then.described.id.ToString();
}

size_t AppendRequest::IndexOf(const RestorePointSummary* restore_point) const {
  return static_cast<size_t>(restore_point - backup.history.restore_points.data());
}

std::string AppendRequest::AtFlagOf(size_t restore_point) const {
  return absl::StrCat("--at '", FormatPointInTime(SummaryOf(restore_point).time), "'");
}

absl::StatusOr<const TopicAtRestorePoint*> AppendRequest::At(size_t restore_point) const {
  SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const then, restore_points.At(topic, restore_point));
  if (then == nullptr) return absl::DataLossError("a topic of a restore point is missing from the backup's catalog");
  return then;
}

absl::StatusOr<size_t> AppendRequest::FindFirstOfLife(size_t restore_point) const {
  SLIP_ASSIGN_OR_RETURN(const std::optional<size_t> before, restore_points.FindBeforeLife(topic, restore_point));
  return before ? *before + 1 : 0;
}

TopicRestorePoints::Found AppendRequest::FindEarlierLife(size_t restore_point) const {
  SLIP_ASSIGN_OR_RETURN(const size_t first, FindFirstOfLife(restore_point));
  return restore_points.FindLastWith(topic, first);
}

absl::StatusOr<RecordSets> AppendRequest::FindStoredOffsets(size_t restore_point) const {
  SLIP_ASSIGN_OR_RETURN(const size_t first, FindFirstOfLife(restore_point));
  SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const oldest, At(first));
  SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const newest, At(restore_point));
  PartitionRanges ranges;
  for (const auto& [number, mark] : newest->marks) ranges[{topic, number}] = {LogStartAt(*oldest, number), mark.end};
  SLIP_ASSIGN_OR_RETURN(const RestorePlan plan,
                        PlanRanges(backup, SummaryOf(restore_point), ranges, PlanScope::kRecords));
  RecordSets stored;
  for (const auto& [name, range] : ranges) {
    RecordSet& records = stored[name] = RecordSet(range);
    for (const OffsetRange& gap : plan.partitions.at(name).mark.gaps) records = records.Without(RecordSet(gap));
  }
  return stored;
}

}  // namespace slipstream
