// Finds the topics that the source has deleted while it was backed up, and the restore points that still have them.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <vector>

#include "tools/backup/restore_plan.h"

namespace slipstream {

// Catalogs have events that begin with "topic NAME " and these words, so they never change.
inline constexpr char kWasDeleted[] = "was deleted", kWasRecreated[] = "was deleted and created again";

// Returns the last deletion of each topic up to this entry.
std::map<std::string, BackupEvent> FindDeletedTopics(const BackupHistory& history, int64_t entry);

// A topic of the source that was deleted.
struct DeletedTopic {
  std::string name;
  const RestorePointSummary* last_restore_point = nullptr;  // in the history
  DescribedTopic described;                                 // as that restore point has it, and its marks
  std::map<TopicPartition, PartitionMark> marks;
};
// Returns each one that a restore point still has, also several of one name, the oldest first.
// Only the newest `count_max`. Blocks.
absl::StatusOr<std::vector<DeletedTopic>> ListDeletedTopics(const Catalog& catalog, const BackupHistory& history,
                                                            size_t count_max);

std::map<TopicPartition, PartitionMark> MarksOfTopic(const RestorePoint& restore_point, const std::string& topic);

// Returns the last restore point that has the topic as it was before this deletion; nullptr: none is left. Blocks.
absl::StatusOr<const RestorePointSummary*> LastRestorePointBefore(const Catalog& catalog, const BackupHistory& history,
                                                                  const std::string& topic,
                                                                  const BackupEvent& deletion);

}  // namespace slipstream
