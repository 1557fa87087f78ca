// `restore --apply-retention`: gives restored topics the retention of their restore point.
#pragma once

#include "tools/common/opened_backup.h"
#include "tools/restore/cluster/restore_target.h"
#include "tools/restore/restore_events.h"
#include "tools/restore/restore_request.h"

namespace slipstream {

struct RetainedTopic {
  std::vector<TopicPartition> partitions;
  TopicSettings retention;  // that it gets
  TopicSettings present;    // of the same settings
  TopicSettings left;       // the restore point's values of the settings that somebody has changed since
  SettingValues limits;     // as in RestoreCheckpoint
  bool was_applied = false;
  bool deletes = true;  // false: it is only compacted, so its retention has no effect
};

// `checkpoints`: of the chosen partitions. Says first how many records may go. Errors carry their exit codes.
asio::awaitable<absl::Status> ApplyRestoredRetention(RestoreTarget& target,
                                                     const RestoreTarget::Checkpoints& checkpoints,
                                                     const OpenedBackup& backup, const RestoreRequest& request,
                                                     RestoreEvents& events);

}  // namespace slipstream
