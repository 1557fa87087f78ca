// The log dir that a restore writes: logs as `follow` leaves them, and topic settings and groups for `lead` and
// `hand-over`.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <filesystem>
#include <map>
#include <memory>
#include <string>

#include "audit/audit_report.h"
#include "log/base/asio.h"
#include "log/dir/log_directory.h"
#include "tools/backup/read/restore_point_reader.h"
#include "tools/backup/unfinished_restore.h"

namespace slipstream {

// Used on one thread. Blocks.
class RestoredLogs {
 public:
  // Opens a log for each partition of the plan's topics. It keeps those that an earlier run has begun for the same
  // point, unless they have holes. `io` and `plan` outlive the result.
  static absl::StatusOr<std::unique_ptr<RestoredLogs>> Open(FileIo& io, const std::filesystem::path& log_dir,
                                                            const RestorePlan& plan, const NotedPoint& point);

  uint64_t kept_bytes() const { return kept_bytes_; }  // of earlier runs
  // Returns where a RestorePointReader must begin.
  Offset ResumesAt(const TopicPartition& partition) const;

  // Gathers the batches that the log lacks, and returns them. Call KeepWriting afterwards.
  absl::StatusOr<ByteSpan> Gather(const RestorePointReader::Batches& batches);
  // Starts to write once enough is gathered. Returns the error of an earlier write.
  absl::Status KeepWriting();
  // Makes everything durable, as after a clean stop, and audits the files. Marks the restore as finished only if the
  // audit holds; else the next run begins the failed partitions again. `ends`: of the batches in the restore point.
  absl::StatusOr<AuditReport> Finish(OffsetsByGroup groups, const std::map<TopicPartition, Offset>& ends);
  // Saves what it can for the next run, after an error.
  void BreakOff();

 private:
  struct Log {
    PartitionLog* log = nullptr;
    Offset kept_end{0};         // of the batches of earlier runs
    std::string gathered = {};  // for one write; a vector would grow byte by byte at -O1
    bool is_kept_end_checked = false;
  };

  RestoredLogs(FileIo& io, const RestorePlan& plan, std::unique_ptr<LogDirectory> directory);
  absl::Status DeleteUnusable();
  absl::Status OpenLogs();
  // Compares the last batch of earlier runs with the backup's, if that is among `batches`.
  absl::Status CheckKeptEnd(Log& restored, ByteSpan batches);
  asio::awaitable<absl::Status> Write(PartitionLog& log, std::string batches);
  absl::Status StartWrites();  // of all that is gathered
  void AwaitWrites(int left_max);
  absl::Status WriteAll();
  absl::Status WriteFilesOfLead();

  FileIo& io_;
  const RestorePlan& plan_;
  SourceDescription source_;
  asio::io_context context_{1};
  const std::unique_ptr<IoQueue> queue_;
  const std::unique_ptr<LogDirectory> directory_;
  UnfinishedRestore unfinished_;
  absl::flat_hash_map<TopicPartition, Log> logs_;
  uint64_t kept_bytes_ = 0, gathered_bytes_ = 0, bytes_since_checkpoint_ = 0;
  int writes_under_way_ = 0;
  absl::Status written_;  // the first error of a write; StartWrites starts none after it
};

}  // namespace slipstream
