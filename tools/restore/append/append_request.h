// One topic of one `restore --append`, with the backup and the target.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>

#include "fetcher/client/record_set.h"
#include "tools/backup/topic_restore_points.h"
#include "tools/common/opened_backup.h"
#include "tools/restore/cluster/topic_in_use.h"
#include "tools/restore/restore_request.h"

namespace slipstream {

// What the planner knows of the target. It sends no request there.
struct AppendTarget {
  std::string cluster_id;
  const RestoreTarget::Checkpoints& restores;
  const RestoreTarget::Checkpoints& appends;
};

// A restore point is named by its index, as in TopicRestorePoints. A topic that is created again begins another life.
struct AppendRequest {
  const OpenedBackup& backup;
  TopicRestorePoints& restore_points;
  const AppendTarget& target;
  const std::string& topic;  // its name in the backup
  const TopicInUse& in_use;
  const RestoreRequest& restore;

  // Returns the flags that choose records, as the user would type them again.
  std::string Words() const;
  bool IsChosen(int32_t partition) const;

  // Returns true if the ids tell whether this is the target's topic or an earlier life of it.
  bool HasIdsOfTarget(const TopicAtRestorePoint& then) const;
  bool IsSameTopic(const TopicAtRestorePoint* then) const;
  std::string LifeOf(const TopicAtRestorePoint& then) const;  // as in FinishedWrite

  const RestorePointSummary& SummaryOf(size_t restore_point) const {
    return backup.history.restore_points[restore_point];
  }
  size_t IndexOf(const RestorePointSummary* restore_point) const;
  std::string AtFlagOf(size_t restore_point) const;
  // kDataLoss: the restore point lacks the topic.
  absl::StatusOr<const TopicAtRestorePoint*> At(size_t restore_point) const;
  absl::StatusOr<size_t> FindFirstOfLife(size_t restore_point) const;
  // Returns the last restore point of the previous life: of the topic that had this name before it was created again.
  TopicRestorePoints::Found FindEarlierLife(size_t restore_point) const;
  // Returns the offsets that the backup has of this restore point's life, up to the restore point and without the gaps.
  absl::StatusOr<RecordSets> FindStoredOffsets(size_t restore_point) const;
};

}  // namespace slipstream
