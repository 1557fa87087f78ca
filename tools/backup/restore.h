// Writes a restore point of a backup into a new log dir.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "audit/audit_report.h"
#include "fetcher/topic_patterns.h"
#include "tools/backup/restore_plan.h"
#include "tools/backup/unfinished_restore.h"

namespace slipstream {

struct RestoreCosts {
  uint64_t download_bytes = 0, requests = 0;
  uint64_t disk_bytes = 0;  // at most, without indexes
};
RestoreCosts EstimateCosts(const RestorePlan& plan);

struct RestoreOptions {
  std::filesystem::path log_dir;  // empty: reads and checks everything, and writes nothing
  NotedPoint point;
  TopicPatterns groups = *TopicPatterns::Parse({".*"});
  std::function<void(uint64_t bytes, uint64_t kept_bytes)> on_progress = {};  // as in RestoreResult
};

struct RestoreResult {
  uint64_t bytes = 0, records = 0, groups = 0;
  uint64_t kept_bytes = 0;               // that earlier runs have written; `bytes` and `records` leave them out
  int64_t committed = 0, aborted = 0;    // transactions of a partition that were open at the restore point
  bool transactions_are_unsure = false;  // there are some, but the backup lacks __transaction_state
  std::vector<std::string> group_names;  // of those that `groups` counts
  std::optional<AuditReport> audit;      // of a log dir; unless it holds, the log dir is still marked as unfinished
};

// Returns the groups that both the backup and a restore were asked for.
absl::StatusOr<OffsetsByGroup> ChooseGroups(OffsetsByGroup groups, const RestorePlan& plan,
                                            const TopicPatterns& wanted);

// Blocks. After an error or a crash the log dir is marked as unfinished, and a restore of the same point resumes.
absl::StatusOr<RestoreResult> Restore(FileIo& io, ObjectStore& store, const RestorePlan& plan,
                                      const RestoreOptions& options);

}  // namespace slipstream
