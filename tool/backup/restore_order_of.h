// Turns a plan and the flags into what a restore writes into a running cluster. Errors carry their exit codes.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>

#include "backup/restore_plan.h"
#include "mirror/restore/restore_order.h"
#include "tool/backup/restore_command.h"

namespace slipstream {

// The names that --topic-prefix and --rename give. A renamed topic gets no prefix.
struct RestoredNames {
  std::string prefix;
  std::map<std::string, std::string> renamed;

  static absl::StatusOr<RestoredNames> Parse(const RestoreFlags& flags);
  std::string Of(const std::string& topic) const {
    return renamed.contains(topic) ? renamed.at(topic) : prefix + topic;
  }
};

// Fills the order's topics. Warns if --acls is given and the backup has none.
absl::Status AddRestoredTopics(const RestorePlan& plan, const RestoreFlags& flags, const RestoredNames& names,
                               RestoreOrder& order);
// Fills its commits. `groups`: all of the moment. REQUIRES: it has its topics.
absl::Status AddRestoredCommits(const OffsetsByGroup& groups, const RestoreFlags& flags, RestoreOrder& order);

}  // namespace slipstream
