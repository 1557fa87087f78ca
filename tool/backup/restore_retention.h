// `restore --apply-retention`: gives restored topics the retention of their restore point.
#pragma once

#include "mirror/restore/restore_target.h"
#include "tool/backup/opened_backup.h"
#include "tool/backup/restore_command.h"

namespace slipstream {

// `checkpoints`: of the chosen partitions. Says first how many records may go. Errors carry their exit codes.
asio::awaitable<absl::Status> ApplyRestoredRetention(RestoreTarget& target,
                                                     const RestoreTarget::Checkpoints& checkpoints,
                                                     const OpenedBackup& backup, const RestoreFlags& flags);

}  // namespace slipstream
