// The ranges of time or offsets that the flags of a restore choose. Errors carry their exit codes.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>

#include "tools/common/opened_backup.h"
#include "tools/restore/cluster/restore_order.h"
#include "tools/restore/restore_request.h"

namespace slipstream {

// Parses the value of --from-time or --to-time.
absl::StatusOr<Timestamp> ParseRangeTime(const std::string& text);
absl::Status CheckRangeFlags(const RestoreRequest& request);

// Returns them as the user would type them again; "": none is given.
std::string RangeFlagsOf(const RestoreRequest& request);

// Both return parts of the given ranges, which may be empty.
OffsetRange LimitByOffsetFlags(OffsetRange range, const RestoreRequest& request);
// Downloads the records around each time.
absl::StatusOr<PartitionRanges> LimitByTimeFlags(const OpenedBackup& backup, const RestorePointSummary& summary,
                                                 PartitionRanges ranges, const RestoreRequest& request,
                                                 const WarningSink& warn);
absl::StatusOr<PartitionRanges> LimitFromTime(const OpenedBackup& backup, const RestorePointSummary& summary,
                                              PartitionRanges ranges, Timestamp time);

enum class PlanScope : uint8_t {
  kRestore,
  kRecords,       // without groups and Kafka's internal topics
  kFirstRecords,  // the same, and it may have only the first ranges of each partition
};
// Plans these partitions from the starts of their ranges, which may lie below those of the restore point. The plan has
// the records after a range too, because they decide how its transactions end.
absl::StatusOr<RestorePlan> PlanRanges(const OpenedBackup& backup, const RestorePointSummary& summary,
                                       const PartitionRanges& ranges, PlanScope scope = PlanScope::kRestore);

// Returns the warning of a write that leaves out an UnendedTransaction.
std::string DescribeUnendedTransaction(const TopicPartition& partition, Offset first);

}  // namespace slipstream
