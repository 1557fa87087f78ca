// Turns the range of a request into offsets, for `restore` and `consume`, and compares the result with all that the
// backup has for that range. Errors carry their exit codes.
//
// A start without --at reaches into earlier restore points of the same topic. Other requests stay within one.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "tools/common/opened_backup.h"
#include "tools/restore/cluster/restore_order.h"
#include "tools/restore/restore_request.h"

namespace slipstream {

inline bool ReachesBack(const RestoreRequest& request) {
  return request.at.empty() && (request.from_offset || !request.from_time.empty());
}

// Returns the newest restore point. If all wanted topics are deleted, it returns the last one that has one of them.
absl::StatusOr<const RestorePointSummary*> FindEndOfReach(const OpenedBackup& backup, const TopicChooser& is_wanted);

struct RecordChoice {
  PartitionRanges ranges;
  // Sentences about records of the range that `ranges` leave out.
  std::vector<std::string> remarks;     // the request does not reach them, or the backup does not have them
  std::vector<std::string> shortfalls;  // the request reaches them, but only a restore of its own can read them
};

// Downloads the records around each time. REQUIRES: the restore point has the partitions.
absl::StatusOr<RecordChoice> ChooseRecords(const OpenedBackup& backup, const RestorePointSummary& summary,
                                           const std::vector<TopicPartition>& partitions,
                                           const RestoreRequest& request);

// Fails if the history may lack restore points before the one with this index, because entries are archived or the
// oldest state cannot be read. Sends no request.
absl::Status CheckHistoryBefore(const OpenedBackup& backup, size_t restore_point);

}  // namespace slipstream
