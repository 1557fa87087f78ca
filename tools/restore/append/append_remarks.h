// Says what the backup has and the topic still lacks after an append, with the flags that get it.
#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <vector>

#include "tools/restore/append/lacking_records.h"

namespace slipstream {

// The restore points of an append.
struct AppendSpan {
  size_t since = 0, restore_point = 0;         // as in AppendChoice
  std::optional<size_t> first = std::nullopt;  // the oldest one whose records `restore_point` can read, if known
  bool are_older_expired = false;  // the topic's retention explains what was deleted from `first` to `since`
};

absl::StatusOr<std::vector<std::string>> RemarkOnAppend(const AppendRequest& request, const EarlierWrites& earlier,
                                                        LackingRecords& lacking, const AppendSpan& span);

}  // namespace slipstream
