// Turns a plan and the flags into what a restore writes into a running cluster. Errors carry their exit codes.
#pragma once

#include <absl/status/statusor.h>

#include "backup/restore_plan.h"
#include "mirror/restore/restore_order.h"
#include "mirror/topic_renaming.h"
#include "tool/backup/restore_command.h"

namespace slipstream {

// Fills the order's topics. Warns if --acls is given and the backup has none.
absl::Status AddRestoredTopics(const RestorePlan& plan, const RestoreFlags& flags, const TopicRenaming& names,
                               RestoreOrder& order);
// Fills its commits. `groups`: all of the moment. REQUIRES: it has its topics.
absl::Status AddRestoredCommits(const OffsetsByGroup& groups, const RestoreFlags& flags, RestoreOrder& order);

}  // namespace slipstream
