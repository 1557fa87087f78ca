// The log dir that a restore writes: logs as `follow` leaves them, and topic settings and groups for `lead` and
// `hand-over`.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <filesystem>
#include <memory>

#include "backup/restore_plan.h"
#include "log/log_directory.h"

namespace slipstream {

// Used on one thread. Blocks.
class RestoredLogs {
 public:
  // Removes an unfinished restore, and creates an empty log for each partition of `source`'s topics in the plan.
  // REQUIRES: CheckRestoreTarget is OK. `io` and `plan` outlive the result.
  static absl::StatusOr<std::unique_ptr<RestoredLogs>> Create(FileIo& io, const std::filesystem::path& log_dir,
                                                              const RestorePlan& plan, const SourceDescription& source);

  absl::Status Append(const TopicPartition& partition, ByteSpan batches);
  // Makes everything durable, as after a clean stop, and only then marks the restore as finished.
  absl::Status Finish(const SourceDescription& source);

 private:
  RestoredLogs(FileIo& io, const RestorePlan& plan, std::unique_ptr<LogDirectory> directory);
  absl::Status WriteFilesOfLead(const SourceDescription& source);

  FileIo& io_;
  const RestorePlan& plan_;
  asio::io_context context_{1};
  const std::unique_ptr<IoQueue> queue_;
  const std::unique_ptr<LogDirectory> directory_;
  absl::flat_hash_map<TopicPartition, PartitionLog*> logs_;
};

}  // namespace slipstream
