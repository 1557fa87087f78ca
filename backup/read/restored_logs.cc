#include "backup/read/restored_logs.h"

#include <boost/asio/co_spawn.hpp>

#include <optional>
#include <utility>

#include "backup/restore.h"
#include "broker/groups/group_offsets.h"
#include "broker/topic_settings_file.h"
#include "log/io/io_ring.h"
#include "log/status.h"

namespace slipstream {
namespace {

// Removes kUnfinishedRestore last. The lock keeps it from removing a restore that still runs.
absl::Status RemoveUnfinishedRestore(FileIo& io, const std::filesystem::path& log_dir) {
  if (!io.Exists(log_dir / kUnfinishedRestore)) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<DirectoryLock> lock, DirectoryLock::Acquire(io, log_dir));
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> directories, io.List(log_dir, /*directories=*/true));
  for (const std::string& name : directories)
    if (ParsePartitionDirectoryName(name).ok()) SLIP_RETURN_IF_ERROR(io.RemoveTree(log_dir / name));
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> files, io.List(log_dir, /*directories=*/false));
  for (const std::string& name : files)
    if (name == "meta.properties" || name == ".kafka_cleanshutdown" || name.starts_with("slipstream-") ||
        name.ends_with("-offset-checkpoint"))
      SLIP_RETURN_IF_ERROR(io.Remove(log_dir / name));
  SLIP_RETURN_IF_ERROR(io.SyncDirectory(log_dir));
  return io.RemoveTree(log_dir / kUnfinishedRestore);
}

}  // namespace

RestoredLogs::RestoredLogs(FileIo& io, const RestorePlan& plan, std::unique_ptr<LogDirectory> directory)
    : io_(io), plan_(plan), queue_(MakeIoQueue(context_)), directory_(std::move(directory)) {}

absl::StatusOr<std::unique_ptr<RestoredLogs>> RestoredLogs::Create(FileIo& io, const std::filesystem::path& log_dir,
                                                                   const RestorePlan& plan,
                                                                   const SourceDescription& source) {
  SLIP_RETURN_IF_ERROR(RemoveUnfinishedRestore(io, log_dir));
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<LogDirectory> directory,
                        LogDirectory::Open(io, {.log_dir = log_dir, .log = {.keep_all_records = true}}));
  SLIP_RETURN_IF_ERROR(io.CreateDirectories(log_dir / kUnfinishedRestore));
  SLIP_RETURN_IF_ERROR(io.SyncDirectory(log_dir));
  std::vector<NewLog> wanted;
  for (const auto& [name, partition] : plan.partitions)
    if (const auto topic = source.topics.find(name.topic); topic != source.topics.end())
      wanted.push_back({.partition = name, .topic_id = topic->second.id, .log_dir = {}});
  directory->CreateMissing(wanted);
  std::unique_ptr<RestoredLogs> logs(new RestoredLogs(io, plan, std::move(directory)));
  for (const NewLog& each : wanted) {
    SLIP_ASSIGN_OR_RETURN(logs->logs_[each.partition], logs->directory_->GetOrCreate(each.partition, each.topic_id));
  }
  return logs;
}

absl::Status RestoredLogs::Append(const TopicPartition& partition, ByteSpan batches) {
  PartitionLog& log = *logs_.at(partition);
  if (!log.begun()) {
    const Offset first = std::min(RecordBatchView(batches).base_offset(), plan_.partitions.at(partition).mark.start);
    if (first > Offset{0}) SLIP_RETURN_IF_ERROR(log.TruncateFullyAndStartAt(first));
    log.MarkBegun();
  }
  std::optional<absl::Status> appended;
  asio::co_spawn(context_, log.AppendAsFollower(*queue_, batches, WriteHint::kBulk),
                 [&](const std::exception_ptr& thrown, const absl::Status& status) {
                   if (thrown) std::rethrow_exception(thrown);
                   appended = status;
                 });
  context_.restart();
  while (!appended) context_.run_one();
  return *appended;
}

absl::Status RestoredLogs::Finish(const SourceDescription& source) {
  for (const auto& [partition, log] : logs_) {
    const Offset start = plan_.partitions.at(partition).mark.start;
    if (!log->begun() && start > Offset{0}) SLIP_RETURN_IF_ERROR(log->TruncateFullyAndStartAt(start));
    log->MarkBegun();
    log->UpdateHighWatermark(log->log_end_offset());
    SLIP_RETURN_IF_ERROR(log->MaybeIncrementLogStartOffset(start));
  }
  const std::filesystem::path log_dir = directory_->path();
  SLIP_RETURN_IF_ERROR(WriteFilesOfLead(source));
  SLIP_RETURN_IF_ERROR(WriteRetentionScript(io_, log_dir, source));
  SLIP_RETURN_IF_ERROR(WriteSourceDescription(io_, log_dir, source));
  SLIP_RETURN_IF_ERROR(directory_->Close());
  SLIP_RETURN_IF_ERROR(io_.RemoveTree(log_dir / kUnfinishedRestore));
  return io_.SyncDirectory(log_dir);
}

absl::Status RestoredLogs::WriteFilesOfLead(const SourceDescription& source) {
  const std::filesystem::path& log_dir = directory_->path();
  TopicSettingsById settings;
  for (const auto& [name, topic] : source.topics) settings[topic.id] = {name, SettingsToBeginWith(topic)};
  SLIP_RETURN_IF_ERROR(WriteTopicSettings(io_, log_dir, settings));
  if (source.groups.empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<GroupOffsets> stored, GroupOffsets::Open(io_, log_dir));
  for (const auto& [group, offsets] : source.groups) {
    GroupOffsets::OfGroup of_group;
    for (const auto& [partition, committed] : offsets)
      of_group[partition] = {.offset = committed.offset, .leader_epoch = {}, .metadata = committed.metadata};
    // As if it had members until `lead` starts: offsets.retention.minutes then count from there, not from the restore.
    SLIP_RETURN_IF_ERROR(stored->Commit(group, of_group, /*has_members=*/true));
  }
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                        io_.Open(log_dir / GroupOffsets::kFile, OpenMode::kReadWrite));
  return file->Sync();
}

}  // namespace slipstream
