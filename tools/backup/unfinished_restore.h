// The directory that marks a log dir until its restore is complete. Its files tell the next run what it can keep:
//   point      the name of the restore point, and in a second line the words that chose it
//   orders-3   this partition has a hole. The store may be repaired by the next run, which therefore begins it again
#pragma once

#include <absl/status/statusor.h>

#include <filesystem>
#include <optional>
#include <string>

#include "log/base/topic_partition.h"
#include "log/io/file_io.h"

namespace slipstream {

// No broker starts on a log dir with this directory, and each names it.
inline constexpr char kUnfinishedRestore[] = "restore_is_unfinished_run_slipstream_restore_again";

struct NotedPoint {
  std::string name;   // that no other restore point of any backup has
  std::string words;  // of --at
};

// All calls block, and their changes are durable.
class UnfinishedRestore {
 public:
  // `io` outlives this.
  UnfinishedRestore(FileIo& io, const std::filesystem::path& log_dir)
      : io_(io), log_dir_(log_dir), path_(log_dir / kUnfinishedRestore) {}

  // Returns OK if a restore may write there: the log dir is missing, empty, or marked.
  absl::Status CheckLogDir() const;
  // nullopt: no restore has begun there, or one of a release that noted nothing.
  absl::StatusOr<std::optional<NotedPoint>> ReadPoint() const;

  // Marks the log dir, and removes the logs of another point. Fails as CheckLogDir does, and while a restore runs.
  absl::Status Begin(const NotedPoint& point);
  absl::Status Finish();

  bool HasHole(const TopicPartition& partition) const { return io_.Exists(path_ / partition.ToString()); }
  absl::Status SetHole(const TopicPartition& partition, bool has_hole);

 private:
  absl::Status RemoveEarlierFiles(bool keeps_logs);

  FileIo& io_;
  const std::filesystem::path log_dir_, path_;
};

}  // namespace slipstream
