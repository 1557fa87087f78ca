#include "tool/backup/append_request.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>

#include "log/status.h"
#include "settings/printable.h"
#include "settings/time/point_in_time.h"
#include "tool/backup/restore_ranges.h"

namespace slipstream {

std::string AppendRequest::Words() const {
  if (flags.takes_last_deletion) return "--last-deletion";
  std::string words = absl::StrCat(flags.at.empty() ? "" : "--at '" + flags.at + "' ", RangeFlagsOf(flags));
  absl::StripAsciiWhitespace(&words);
  return words;
}

bool AppendRequest::IsChosen(int32_t partition) const {
  return flags.partitions.empty() || std::ranges::count(flags.partitions, partition) > 0;
}

bool AppendRequest::HasIdsOfTarget(const TopicAtMoment& then) const {
  return backup.catalog.head().header.cluster_id == target.metadata().cluster_id && topic == in_use.name &&
         !then.described.id.IsZero() && !in_use.id.IsZero();
}

bool AppendRequest::IsSameTopic(const TopicAtMoment* then) const {
  return then != nullptr && HasIdsOfTarget(*then) && then->described.id == in_use.id;
}

std::string AppendRequest::LifeOf(const TopicAtMoment& then) const {
  return then.described.id.IsZero() ? absl::StrCat(Printable(backup.catalog.head().header.cluster_id), "/", topic)
                                    : then.described.id.ToString();
}

size_t AppendRequest::IndexOf(const MomentSummary* moment) const {
  return static_cast<size_t>(moment - backup.history.moments.data());
}

std::string AppendRequest::AtFlagOf(size_t moment) const {
  return absl::StrCat("--at '", FormatMomentTime(SummaryOf(moment).time), "'");
}

absl::StatusOr<const TopicAtMoment*> AppendRequest::At(size_t moment) const {
  SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, moments.At(topic, moment));
  if (then == nullptr) return absl::DataLossError("the catalog has lost a topic of a moment");
  return then;
}

absl::StatusOr<size_t> AppendRequest::FindFirstOfLife(size_t moment) const {
  SLIP_ASSIGN_OR_RETURN(const std::optional<size_t> before, moments.FindBeforeLife(topic, moment));
  return before ? *before + 1 : 0;
}

TopicMoments::Found AppendRequest::FindEarlierLife(size_t moment) const {
  SLIP_ASSIGN_OR_RETURN(const size_t first, FindFirstOfLife(moment));
  return moments.FindLastWith(topic, first);
}

absl::StatusOr<RecordSets> AppendRequest::FindStoredOffsets(size_t moment) const {
  SLIP_ASSIGN_OR_RETURN(const size_t first, FindFirstOfLife(moment));
  SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const oldest, At(first));
  SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const newest, At(moment));
  PartitionRanges ranges;
  for (const auto& [number, mark] : newest->marks) ranges[{topic, number}] = {LogStartAt(*oldest, number), mark.end};
  SLIP_ASSIGN_OR_RETURN(const RestorePlan plan, PlanRanges(backup, SummaryOf(moment), ranges));
  RecordSets stored;
  for (const auto& [name, range] : ranges) {
    RecordSet& records = stored[name] = RecordSet(range);
    for (const OffsetRange& gap : plan.partitions.at(name).mark.gaps) records = records.Without(RecordSet(gap));
  }
  return stored;
}

}  // namespace slipstream
