// Logs without a topic id that a broker of a cluster finds when it starts.
#pragma once

#include <absl/status/status.h>

#include "log/log_manager.h"

namespace slipstream {

// Deletes those without records, which a crash left while they were created. With an id of their own, the broker could
// neither lead nor follow the controller's topic.
absl::Status DeleteUnfinishedLogs(LogManager& logs);
// Gives each the id of its topic's other logs if they agree, or else a new one: its records may be of another topic.
absl::Status AssignMissingTopicIds(LogManager& logs);

}  // namespace slipstream
