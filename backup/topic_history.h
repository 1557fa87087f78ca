// Finds the topics that the source has deleted while it was backed up, and the moments that still have them.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>

#include "backup/restore_plan.h"

namespace slipstream {

// Catalogs have events that begin with "topic NAME " and these words, so they never change.
inline constexpr char kWasDeleted[] = "was deleted", kWasRecreated[] = "was deleted and created again";

// Returns the last deletion of each topic up to this entry.
std::map<std::string, BackupEvent> FindDeletedTopics(const BackupHistory& history, int64_t entry);

// Returns the last moment that has the topic as it was before this deletion; nullptr: none is left. Blocks.
absl::StatusOr<const MomentSummary*> LastMomentBefore(const Catalog& catalog, const BackupHistory& history,
                                                      const std::string& topic, const BackupEvent& deletion);

}  // namespace slipstream
