#include "tools/backup/unfinished_restore.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <memory>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "log/dir/directory_lock.h"
#include "log/io/make_directory.h"

namespace slipstream {
namespace {

constexpr char kPointFile[] = "point";

}  // namespace

absl::Status UnfinishedRestore::CheckLogDir() const {
  if (!io_.Exists(log_dir_) || io_.Exists(path_)) return absl::OkStatus();
  for (const bool directories : {true, false}) {
    SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, io_.List(log_dir_, directories));
    for (const std::string& name : names)
      if (name != "lost+found")
        return absl::FailedPreconditionError(absl::StrCat(
            "log dir ", log_dir_.native(), " is not empty: it has ", name,
            ". A restore changes no other data, so choose a new directory; run kafka-storage format afterwards"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<NotedPoint>> UnfinishedRestore::ReadPoint() const {
  if (!io_.Exists(path_ / kPointFile)) return std::nullopt;
  SLIP_ASSIGN_OR_RETURN(const std::string text, ReadWholeFile(io_, path_ / kPointFile));
  const std::pair<std::string, std::string> lines = absl::StrSplit(text, '\n');
  return NotedPoint{lines.first, lines.second};
}

absl::Status UnfinishedRestore::Begin(const NotedPoint& point) {
  SLIP_RETURN_IF_ERROR(CheckLogDir());
  SLIP_RETURN_IF_ERROR(MakeDirectory(io_, log_dir_));
  SLIP_RETURN_IF_ERROR(MakeDirectory(io_, path_));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<DirectoryLock> lock, DirectoryLock::Acquire(io_, log_dir_));
  SLIP_ASSIGN_OR_RETURN(const std::optional<NotedPoint> noted, ReadPoint());
  if (noted && noted->name == point.name) return RemoveEarlierFiles(/*keeps_logs=*/true);
  // No run may resume with logs that are half removed.
  SLIP_RETURN_IF_ERROR(io_.Remove(path_ / kPointFile));
  SLIP_RETURN_IF_ERROR(io_.SyncDirectory(path_));
  SLIP_RETURN_IF_ERROR(RemoveEarlierFiles(/*keeps_logs=*/false));
  return ReplaceFile(io_, path_ / kPointFile, absl::StrCat(point.name, "\n", point.words, "\n"));
}

absl::Status UnfinishedRestore::RemoveEarlierFiles(bool keeps_logs) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> directories, io_.List(log_dir_, /*directories=*/true));
  for (const std::string& name : directories)
    if (!keeps_logs && (ParsePartitionDirectoryName(name).ok() || name.ends_with("-delete")))
      SLIP_RETURN_IF_ERROR(io_.RemoveTree(log_dir_ / name));
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> files, io_.List(log_dir_, /*directories=*/false));
  for (const std::string& name : files) {
    const bool is_about_logs =
        name == "meta.properties" || name == ".kafka_cleanshutdown" || name.ends_with("-offset-checkpoint");
    if (name.starts_with("slipstream-") || (is_about_logs && !keeps_logs))
      SLIP_RETURN_IF_ERROR(io_.Remove(log_dir_ / name));
  }
  return io_.SyncDirectory(log_dir_);
}

absl::Status UnfinishedRestore::SetHole(const TopicPartition& partition, bool has_hole) {
  if (HasHole(partition) == has_hole) return absl::OkStatus();
  const std::filesystem::path file = path_ / partition.ToString();
  SLIP_RETURN_IF_ERROR(has_hole ? io_.Open(file, OpenMode::kCreateNew).status() : io_.Remove(file));
  return io_.SyncDirectory(path_);
}

absl::Status UnfinishedRestore::Finish() {
  SLIP_RETURN_IF_ERROR(io_.Remove(path_ / kPointFile));  // before the notes of holes
  SLIP_RETURN_IF_ERROR(io_.RemoveTree(path_));
  return io_.SyncDirectory(log_dir_);
}

}  // namespace slipstream
