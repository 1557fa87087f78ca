// What restores and appends have written into a topic, as their checkpoints at the target tell.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <vector>

#include "tools/restore/append/append_request.h"

namespace slipstream {

struct EarlierWrite {
  int32_t partition = 0;
  FinishedWrite noted;
  // The restore point of a restore. Its checkpoint does not name the open transactions,
  // so `noted` includes their records.
  std::optional<size_t> restored_at = std::nullopt;
};

struct EarlierWrites {
  std::vector<EarlierWrite> all;
  RestoreTarget::Checkpoints own_checkpoints;  // of earlier runs of the same request
  const RestoreCheckpoint* noted = nullptr;    // the one that names the restore points; an unfinished one if possible
  bool has_unknown_restore = false;            // from a restore point that this backup lacks
};

// Returns what a restore of the request's topic has written. nullopt: no record, or the backup lacks its restore point.
absl::StatusOr<std::optional<EarlierWrite>> FindRestoredRecords(const AppendRequest& request, int32_t partition,
                                                                const RestoreCheckpoint& checkpoint);

// kFailedPrecondition: something is unfinished there, and this append would disturb or duplicate it.
absl::StatusOr<EarlierWrites> ReadEarlierWrites(const AppendRequest& request);

}  // namespace slipstream
