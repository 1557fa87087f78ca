// Writes a moment of a backup into a new log dir.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <filesystem>
#include <functional>

#include "backup/restore_plan.h"
#include "fetcher/topic_patterns.h"

namespace slipstream {

// A log dir has this directory until its restore is complete. No broker starts on such a log dir, and each names it.
inline constexpr char kUnfinishedRestore[] = "restore_is_unfinished_run_slipstream_restore_again";

struct RestoreCosts {
  uint64_t download_bytes = 0, requests = 0;
  uint64_t disk_bytes = 0;  // at most, without indexes
};
RestoreCosts EstimateCosts(ObjectStore& store, const RestorePlan& plan);

struct RestoreOptions {
  std::filesystem::path log_dir;  // empty: reads and checks everything, and writes nothing
  TopicPatterns groups = *TopicPatterns::Parse({".*"});
  std::function<void(uint64_t bytes)> on_progress = {};  // of the batches so far
};

struct RestoreResult {
  uint64_t bytes = 0, records = 0, groups = 0;
  int64_t committed = 0, aborted = 0;    // transactions of a partition that were open at the moment
  bool transactions_are_unsure = false;  // there are some, but the backup lacks __transaction_state
};

// Returns the groups that both the backup and a restore were asked for.
absl::StatusOr<OffsetsByGroup> ChooseGroups(OffsetsByGroup groups, const RestorePlan& plan,
                                            const TopicPatterns& wanted);

// Returns OK if a restore may write there: the directory is missing, empty, or holds an unfinished restore.
absl::Status CheckRestoreTarget(FileIo& io, const std::filesystem::path& log_dir);

// Blocks. After an error or a crash the log dir is marked as unfinished, and another restore may replace it.
absl::StatusOr<RestoreResult> Restore(FileIo& io, ObjectStore& store, const RestorePlan& plan,
                                      const RestoreOptions& options);

}  // namespace slipstream
