// Decides which records of a backup `restore --append` writes into one topic. Errors carry their exit codes.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tools/restore/append/append_request.h"
#include "tools/restore/append/record_copies.h"

namespace slipstream {

struct AppendChoice {
  const RestorePointSummary* restore_point = nullptr;  // has their ends and transactions; nullptr: no records
  const RestorePointSummary* since = nullptr;          // has their starts; earlier if the topic has deleted them
  bool is_same_topic = false;
  std::map<int32_t, PartitionMark> marks_since;  // those of `since`, if it is the same topic
  DescribedTopic described;
  RestoreTarget::Checkpoints
      checkpoints;                   // those of earlier runs, and new ones, which have no producer and no count yet
  std::vector<std::string> remarks;  // what the target lacks besides. The last one says why there is nothing to append
};

// Returns false if earlier runs have written all of its records.
bool HasWorkLeft(const AppendChoice& choice);

// An unfinished run with the same flags has decided. After a finished one, only records that were lost since are new.
absl::StatusOr<AppendChoice> ChooseAppend(const AppendRequest& request, StoredCheckpoints& stored_checkpoints);

}  // namespace slipstream
