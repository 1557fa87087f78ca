// What a log needs to start behind records that are in remote storage only: the auxiliary state of KIP-405 (TS-06).
// Plain data.
#pragma once

#include <string>
#include <vector>

#include "log/base/offset.h"
#include "log/leader_epoch_cache.h"

namespace slipstream {

struct RemoteLogState {
  Offset log_start_offset;         // of the partition; from here to next_offset records are in remote storage only
  Offset next_offset;              // where the log on this disk begins
  std::vector<EpochStart> epochs;  // of the records below next_offset; rising in both columns
  std::string producer_snapshot;   // the content of the .snapshot file at next_offset
};

}  // namespace slipstream
