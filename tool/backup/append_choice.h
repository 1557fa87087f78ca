// Decides which records of a backup `restore --append` writes into one topic. Errors carry their exit codes.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "backup/topic_moments.h"
#include "mirror/restore/topic_in_use.h"
#include "tool/backup/opened_backup.h"
#include "tool/backup/restore_command.h"

namespace slipstream {

struct AppendChoice {
  const MomentSummary* moment = nullptr;  // has their ends and transactions; nullptr: there is nothing to append
  const MomentSummary* since = nullptr;   // has their starts. It is an earlier one if the topic itself has deleted them
  bool is_same_topic = false;
  DescribedTopic described;
  RestoreTarget::Notes notes;        // those of earlier runs, and new ones, which have no producer and no count yet
  std::vector<std::string> remarks;  // what the target lacks besides, or why there is nothing to append
};

struct AppendSides {
  const OpenedBackup& backup;
  TopicMoments& moments;
  const RestoreTarget& target;  // has read its appends
};

// `topic`: its name in the backup. An earlier run with the same --at and range has decided for all later ones.
absl::StatusOr<AppendChoice> ChooseAppend(const AppendSides& sides, const std::string& topic, const TopicInUse& in_use,
                                          const RestoreFlags& flags);

}  // namespace slipstream
