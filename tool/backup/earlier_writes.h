// What restores and appends have written into a topic, as their notes at the target tell.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tool/backup/append_choice.h"

namespace slipstream {

// One topic of one `restore --append`.
struct AppendRequest {
  const std::string& topic;  // its name in the backup
  const TopicInUse& in_use;
  const std::vector<int32_t>& partitions;  // empty: all
  const std::string& words;                // --at and the range
};

struct EarlierWrites {
  std::map<int32_t, std::vector<RangeOfLife>> taken;  // by partition
  RestoreTarget::Notes own_notes;                     // of earlier runs of the same request
  const RestoreNote* noted = nullptr;                 // the one of them that names the moments; the target owns it
  bool has_unknown_restore = false;                   // from a moment that this backup lacks
};

// kFailedPrecondition: something is unfinished there, and this append would disturb or duplicate it.
absl::StatusOr<EarlierWrites> ReadEarlierWrites(const AppendSides& sides, const AppendRequest& request);

// Returns RangeOfLife::life.
std::string NameOfLife(const OpenedBackup& backup, const std::string& topic, const TopicAtMoment& then);

}  // namespace slipstream
