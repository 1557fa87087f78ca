// The ranges of time or offsets that the flags of a restore choose. Errors carry their exit codes.
#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "mirror/restore/restore_order.h"
#include "tool/backup/opened_backup.h"
#include "tool/backup/restore_command.h"

namespace slipstream {

// The flags need `target`.
void AddRangeFlags(CLI::App& command, RestoreFlags& flags, CLI::Option* target);
absl::Status CheckRangeFlags(const RestoreFlags& flags);

// Returns them as the user would type them again; "": none is given.
std::string RangeFlagsOf(const RestoreFlags& flags);

// Both return parts of the given ranges, which may be empty.
OffsetRange LimitByOffsetFlags(OffsetRange range, const RestoreFlags& flags);
// Downloads the records around each time.
absl::StatusOr<PartitionRanges> LimitByTimeFlags(const OpenedBackup& backup, const RestorePointSummary& summary,
                                                 PartitionRanges ranges, const RestoreFlags& flags);
absl::StatusOr<PartitionRanges> LimitFromTime(const OpenedBackup& backup, const RestorePointSummary& summary,
                                              PartitionRanges ranges, Timestamp time);

// Plans these partitions from the starts of their ranges, which may lie below those of the restore point. The plan has
// the records after a range too, because they decide how its transactions end.
absl::StatusOr<RestorePlan> PlanRanges(const OpenedBackup& backup, const RestorePointSummary& summary,
                                       const PartitionRanges& ranges);

// Returns the warning of a write that leaves out an UnendedTransaction.
std::string DescribeUnendedTransaction(const TopicPartition& partition, Offset first);

}  // namespace slipstream
