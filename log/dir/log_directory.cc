#include "log/dir/log_directory.h"

#include <absl/cleanup/cleanup.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <set>

#include "log/base/check.h"
#include "log/base/in_parallel.h"
#include "log/base/status.h"
#include "log/dir/background_spacing.h"
#include "log/dir/directory_survey.h"
#include "log/dir/many_logs.h"
#include "log/dir/meta_properties.h"
#include "log/dir/reserved_room.h"
#include "log/dir/write_back_pacer.h"
#include "log/io/make_directory.h"

namespace slipstream {
namespace {

constexpr size_t kDirectoryNameMax = 255;

// Returns <topic>-<partition>.<32 random hex digits>-delete or -future (LOG-34). `shortened`: truncates the topic's
// name so that the result is a valid directory name.
std::string MarkedName(const TopicPartition& partition, absl::string_view suffix, bool shortened) {
  const Uuid unique = Uuid::Random();
  const std::string end = absl::StrCat("-", partition.partition, ".", absl::Hex(unique.high, absl::kZeroPad16),
                                       absl::Hex(unique.low, absl::kZeroPad16), suffix);
  const size_t topic_bytes = shortened ? kDirectoryNameMax - end.size() : partition.topic.size();
  return absl::StrCat(absl::string_view(partition.topic).substr(0, topic_bytes), end);
}

// Checks the partition's name, and `directory`, the name that its directory will have.
absl::Status CheckName(const TopicPartition& partition, absl::string_view directory) {
  SLIP_RETURN_IF_ERROR(ValidateTopicName(partition.topic));
  if (partition.partition < 0)
    return absl::InvalidArgumentError(
        absl::StrCat("partition ", partition.partition, " of topic ", partition.topic, " is negative"));
  if (directory.size() > kDirectoryNameMax)
    return absl::InvalidArgumentError(absl::StrCat("directory name ", directory, " has ", directory.size(),
                                                   " characters, but the limit is ", kDirectoryNameMax));
  return absl::OkStatus();
}

}  // namespace

LogDirectory::LogDirectory(FileIo& io, const LogDirectoryConfig& config)
    : disk_(io), io_(io, health_), config_(config) {}
LogDirectory::~LogDirectory() {
  if (journal_ != nullptr) journal_->Stop();
  if (pacer_ != nullptr) pacer_->Stop();
}

absl::StatusOr<std::unique_ptr<LogDirectory>> LogDirectory::Open(FileIo& io, const LogDirectoryConfig& config) {
  SLIP_RETURN_IF_ERROR(config.log.Validate());
  if (config.num_recovery_threads < 1)
    return absl::InvalidArgumentError(
        absl::StrCat("num.recovery.threads.per.data.dir is ", config.num_recovery_threads, ", must be at least 1"));
  if (config.num_sync_threads < 1)
    return absl::InvalidArgumentError(
        absl::StrCat("num_sync_threads is ", config.num_sync_threads, ", must be at least 1"));
  std::unique_ptr<LogDirectory> directory(new LogDirectory(io, config));
  SLIP_RETURN_IF_ERROR(directory->TakeOverDirectory());
  SLIP_RETURN_IF_ERROR(directory->ReplayAndLoad());
  SLIP_RETURN_IF_ERROR(directory->SaveTrimmedEpochs());
  directory->config_.on_loaded = nullptr;  // what it refers to may be destroyed before the LogDirectory
  // The marker does not vouch for a log that was removed or shortened after the stop. A missing one counts only once.
  const auto is_missing = [&](const auto& entry) {
    return !directory->logs_.contains(entry.first) && !directory->futures_.contains(entry.first);
  };
  const auto is_shorter = [&](const auto& entry) {
    const auto log = directory->logs_.find(entry.first);
    return log != directory->logs_.end() && log->second->log_end_offset() < entry.second;
  };
  const bool lacks_a_log = std::erase_if(directory->high_watermarks_, is_missing) > 0;
  const auto has_wrong_epochs = [](const auto& entry) { return entry.second->opened_with_wrong_epochs(); };
  if (lacks_a_log || std::ranges::any_of(directory->recovery_points_, is_shorter) ||
      std::ranges::any_of(directory->logs_, has_wrong_epochs)) {
    directory->previous_broker_epoch_ = -1;
    directory->clean_start_ = false;
  }
  if (lacks_a_log)  // WriteCheckpoints writes the file only if an offset of another log has changed
    SLIP_RETURN_IF_ERROR(
        WriteOffsetCheckpoint(directory->io_, config.log_dir / kHighWatermarkCheckpoint, directory->high_watermarks_));
  // Recovery may have found less than the checkpoints promise. They must be corrected before anything is appended.
  SLIP_RETURN_IF_ERROR(directory->WriteCheckpoints(directory->OffsetsOfAll()));
  return directory;
}

absl::Status LogDirectory::MayBelongToCluster(const std::string& cluster_id) const {
  return HoldsLogs() ? CheckClusterOfLogs(config_.log_dir, cluster_id_, cluster_id) : absl::OkStatus();
}

absl::Status LogDirectory::BelongToCluster(const std::string& cluster_id) {
  SLIP_RETURN_IF_ERROR(MayBelongToCluster(cluster_id));
  if (cluster_id.empty() || cluster_id == cluster_id_) return absl::OkStatus();
  if (has_identity_)
    SLIP_RETURN_IF_ERROR(WriteMetaProperties(io_, config_.log_dir, {cluster_id, node_id_, directory_id_}));
  cluster_id_ = cluster_id;
  return absl::OkStatus();
}

absl::Status LogDirectory::WriteIdentity() {
  if (has_identity_) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(WriteMetaProperties(io_, config_.log_dir, {cluster_id_, node_id_, directory_id_}));
  has_identity_ = true;
  return absl::OkStatus();
}

// Otherwise new logs would go to the file system below the mount point, and be hidden by the next mount.
void LogDirectory::CheckStillMounted() {
  if (!has_identity_ || disk_.Exists(config_.log_dir / "meta.properties")) return;
  health_->TakeOffline(absl::UnavailableError(
      absl::StrCat(config_.log_dir.native(),
                   " has no meta.properties any more: its disk was unmounted, or its files were removed")));
}

absl::Status LogDirectory::CheckThatItIsOurs() {
  const absl::StatusOr<DirectorySurvey> survey = SurveyLogDirectory(io_, config_);
  empty_ = survey.ok() && survey->is_empty;
  // The error of the lock says more: it names the process that uses the log dir.
  if (absl::IsFailedPrecondition(survey.status()) && DirectoryLock::IsHeld(disk_, config_.log_dir))
    SLIP_RETURN_IF_ERROR(DirectoryLock::Acquire(disk_, config_.log_dir).status());
  return survey.status();
}

absl::Status LogDirectory::TakeOverDirectory() {
  SLIP_RETURN_IF_ERROR(CheckThatItIsOurs());
  SLIP_RETURN_IF_ERROR(MakeDirectory(io_, config_.log_dir));
  SLIP_ASSIGN_OR_RETURN(lock_, DirectoryLock::Acquire(disk_, config_.log_dir));
  SLIP_ASSIGN_OR_RETURN(handle_, io_.Open(config_.log_dir, OpenMode::kDirectory));
  // A directory has no write error to lose, so a failure here means that the call is refused.
  if (handle_->WriteBack(FilePosition{0}, 1).ok()) pacer_ = WriteBackPacer::Create(health_);
  if (pacer_ != nullptr) room_ = std::make_shared<ReservedRoom>(io_, config_.log_dir, pacer_);
  health_->ListenForDiskFull([weak_room = std::weak_ptr(room_)] {
    if (const std::shared_ptr<ReservedRoom> room = weak_room.lock()) room->OnDiskFull();
  });
  spacing_ = std::make_shared<BackgroundSpacing>();
  PrepareJournal();

  SLIP_ASSIGN_OR_RETURN(std::optional<MetaProperties> found, ReadMetaProperties(io_, config_.log_dir));
  if (found) SLIP_RETURN_IF_ERROR(CheckIdentityOfLogDir(config_, *found, empty_));
  MetaProperties properties = found.value_or(MetaProperties{"", -1, Uuid{}});
  if (!properties.complete()) {
    if (properties.cluster_id.empty()) properties.cluster_id = config_.cluster_id;
    if (properties.cluster_id.empty()) properties.cluster_id = Uuid::Random().ToString();
    if (properties.node_id < 0) properties.node_id = config_.node_id.value_or(1);
    if (properties.directory_id.IsZero()) properties.directory_id = Uuid::Random();
    SLIP_RETURN_IF_ERROR(SyncNameOf(io_, config_.log_dir));  // an earlier first start may have crashed before this
    has_identity_ = config_.identity_is_final;
    if (has_identity_) SLIP_RETURN_IF_ERROR(WriteMetaProperties(io_, config_.log_dir, properties));
  }
  cluster_id_ = properties.cluster_id;
  directory_id_ = properties.directory_id;
  node_id_ = properties.node_id;

  const absl::Status read = ReadCheckpoints();
  if (absl::IsDataLoss(read))
    return absl::DataLossError(
        absl::StrCat(read.message(), "; check the disk, then move this file away: the logs open without it"));
  SLIP_RETURN_IF_ERROR(read);
  SLIP_ASSIGN_OR_RETURN(const std::optional<int64_t> mark, TakeCleanShutdownMark(io_, config_.log_dir));
  clean_start_ = mark.has_value();
  previous_broker_epoch_ = mark.value_or(-1);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<LogDirectory::Found>> LogDirectory::FindPartitions() {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, io_.List(config_.log_dir, /*directories=*/true));
  std::vector<Found> found;
  for (const std::string& name : names) {
    using Kind = LogSubdirectory::Kind;
    SLIP_ASSIGN_OR_RETURN(const LogSubdirectory entry, ParseLogSubdirectory(config_, name));
    if (entry.kind == Kind::kDeleted)
      deleted_.push_back({config_.log_dir / name, Timestamp{}, /*found=*/true});
    else if (entry.kind != Kind::kIgnored)
      found.push_back({entry.partition, name, entry.kind == Kind::kFuture});
  }
  return found;
}

std::vector<TopicPartition> LogDirectory::partitions() const {
  std::vector<TopicPartition> partitions;
  partitions.reserve(logs_.size());
  for (const auto& [partition, log] : logs_) partitions.push_back(partition);
  std::ranges::sort(partitions);
  return partitions;
}

PartitionLog* LogDirectory::Find(const TopicPartition& partition) {
  const auto found = logs_.find(partition);
  return found == logs_.end() ? nullptr : found->second.get();
}

bool LogDirectory::HasDirectoryOf(const TopicPartition& partition) {
  return io_.Exists(config_.log_dir / partition.ToString());
}

absl::StatusOr<PartitionLog*> LogDirectory::GetOrCreate(const TopicPartition& partition, Uuid topic_id) {
  SLIP_CHECK(lock_ != nullptr);
  PartitionLog* log = Find(partition);
  if (log == nullptr) {
    // Checkpoints of an earlier log with this name vouch for other files.
    SLIP_RETURN_IF_ERROR(ForgetCheckpoints({partition}));
    SLIP_ASSIGN_OR_RETURN(std::unique_ptr<PartitionLog> created, OpenNew(partition, partition.ToString()));
    log = created.get();
    logs_[partition] = std::move(created);
  }
  if (!topic_id.IsZero()) SLIP_RETURN_IF_ERROR(log->AssignTopicId(topic_id));
  return log;
}

void LogDirectory::CreateMissing(const std::vector<NewLog>& wanted) { TakeLogs(MakeLogs(MissingOf(wanted))); }

asio::awaitable<void> LogDirectory::CreateAll(IoQueue& queue, std::vector<NewLog> wanted) {
  const std::vector<NewLog> missing = MissingOf(std::move(wanted));
  std::vector<std::unique_ptr<PartitionLog>> made;
  const std::function<absl::Status()> make = [&] {
    made = MakeLogs(missing);
    return absl::OkStatus();
  };
  (void)co_await queue.DoBlocking(make);
  TakeLogs(std::move(made));
}

std::vector<NewLog> LogDirectory::MissingOf(std::vector<NewLog> wanted) {
  SLIP_CHECK(lock_ != nullptr);
  std::erase_if(wanted, [this](const NewLog& log) {
    return Find(log.partition) != nullptr || !CheckName(log.partition, log.partition.ToString()).ok();
  });
  return wanted;
}

std::vector<std::unique_ptr<PartitionLog>> LogDirectory::MakeLogs(const std::vector<NewLog>& missing) {
  std::vector<TopicPartition> names;
  for (const NewLog& log : missing) names.push_back(log.partition);
  if (!ForgetCheckpoints(names).ok()) return {};  // GetOrCreate tries again
  // If this fails, each directory is created by itself; if the disk was the cause, the log dir is offline.
  const bool together =
      SyncsTogether(missing.size(), *handle_) && MakePartitionDirectories(io_, *handle_, missing).ok();
  std::vector<std::unique_ptr<PartitionLog>> made(missing.size());
  // Once the directories exist, the rest needs the processor and no fsyncs, so fewer threads are enough.
  const int32_t threads = together ? config_.num_recovery_threads : config_.num_sync_threads;
  InParallel(missing.size(), static_cast<size_t>(threads), [&](size_t i) {
    made[i] = TryOpenNew(missing[i]);
    const LeaderEpoch epoch = missing[i].leader_epoch;
    if (made[i] == nullptr || epoch < LeaderEpoch{0} || made[i]->latest_epoch()) return;
    (void)made[i]->epochs().NoteToBeSaved(epoch, made[i]->log_end_offset());
    if (!together) (void)made[i]->epochs().Save();  // after an error the log's owner saves it
  });
  std::vector<LeaderEpochCache*> unsaved;
  for (size_t i = 0; together && i < missing.size(); ++i)
    if (made[i] != nullptr && missing[i].leader_epoch >= LeaderEpoch{0}) unsaved.push_back(&made[i]->epochs());
  if (!unsaved.empty()) (void)SaveEpochsTogether(unsaved, *handle_);
  return made;
}

void LogDirectory::TakeLogs(std::vector<std::unique_ptr<PartitionLog>> made) {
  for (std::unique_ptr<PartitionLog>& log : made) {
    if (log == nullptr) continue;
    std::unique_ptr<PartitionLog>& place = logs_[log->partition()];
    place = std::move(log);
  }
}

std::unique_ptr<PartitionLog> LogDirectory::TryOpenNew(const NewLog& wanted) {
  auto made = OpenNew(wanted.partition, wanted.partition.ToString());
  if (!made.ok()) return nullptr;
  // If this fails, GetOrCreate finds a log without a topic id and tries again.
  if (!wanted.topic_id.IsZero()) (void)(*made)->AssignTopicId(wanted.topic_id);
  return *std::move(made);
}

absl::StatusOr<std::unique_ptr<PartitionLog>> LogDirectory::OpenNew(const TopicPartition& partition,
                                                                    const std::string& name) {
  if (health_->offline()) return Annotate(health_->cause(), "log dir is offline");
  SLIP_RETURN_IF_ERROR(CheckName(partition, name));
  return PartitionLog::Open(io_, config_.log_dir / name, partition, config_.log, WithSharedParts({.clean = true}));
}

LogOpenOptions LogDirectory::WithSharedParts(LogOpenOptions options) const {
  options.is_replica = config_.holds_replicas;
  options.health = health_;
  options.file_system = handle_;
  options.recovery_budget = recovery_budget_;
  options.pacer = pacer_;
  options.room = room_;
  options.spacing = spacing_;
  options.journal = journal_;
  return options;
}

absl::Status LogDirectory::Delete(const TopicPartition& partition) {
  SLIP_CHECK(lock_ != nullptr);
  const auto found = logs_.find(partition);
  if (found == logs_.end())
    return absl::NotFoundError(absl::StrCat(partition.ToString(), " is not in ", config_.log_dir.string()));
  SLIP_RETURN_IF_ERROR(ForgetCheckpointsToDelete({partition}));
  SLIP_RETURN_IF_ERROR(MarkDeleted(*found->second));
  logs_.erase(found);
  return absl::OkStatus();
}

absl::StatusOr<std::filesystem::path> LogDirectory::SetAside(const TopicPartition& partition) {
  return SetAside(partition, logs_);
}

absl::StatusOr<std::filesystem::path> LogDirectory::SetFutureAside(const TopicPartition& partition) {
  return SetAside(partition, futures_);
}

// The log goes one level down, into a log dir of its own. A broker also opens -stray directories, with the checkpoints
// of the partition's present log, and would delete all segments below that log's start. Here it finds no segments.
absl::StatusOr<std::filesystem::path> LogDirectory::MakeStrayLogDir(const TopicPartition& partition) {
  std::filesystem::path stray = config_.log_dir / MarkedName(partition, kStraySuffix, /*shortened=*/true);
  SLIP_RETURN_IF_ERROR(MakeDirectory(io_, stray));
  const absl::Status written = WriteMetaProperties(io_, stray, {cluster_id_, node_id_, Uuid::Random()});
  if (written.ok()) return stray;
  io_.RemoveTree(stray).IgnoreError();
  return written;
}

absl::StatusOr<std::filesystem::path> LogDirectory::SetAside(const TopicPartition& partition, Logs& logs) {
  SLIP_CHECK(lock_ != nullptr);
  const auto found = logs.find(partition);
  if (found == logs.end())
    return absl::NotFoundError(absl::StrCat(partition.ToString(), " is not in ", config_.log_dir.string()));
  PartitionLog& log = *found->second;
  SLIP_RETURN_IF_ERROR(ForgetEntries({&log}));
  SLIP_ASSIGN_OR_RETURN(std::filesystem::path kept, MakeStrayLogDir(partition));
  absl::Cleanup remove_it = [&] { io_.RemoveTree(kept).IgnoreError(); };  // each further try makes another one
  // Opened first, as in MarkDeleted.
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> from, io_.Open(config_.log_dir, OpenMode::kDirectory));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> to, io_.Open(kept, OpenMode::kDirectory));
  if (log.failure().ok()) SLIP_RETURN_IF_ERROR(log.Close());
  SLIP_RETURN_IF_ERROR(io_.Rename(log.directory(), kept / partition.ToString()));
  std::move(remove_it).Cancel();
  logs.erase(found);
  // `to` first: after a crash in between the log must have at least one name.
  SLIP_RETURN_IF_ERROR(to->Sync());
  SLIP_RETURN_IF_ERROR(from->Sync());
  // Last: if a crash leaves the log where it was, the next start needs its checkpoints.
  SLIP_RETURN_IF_ERROR(ForgetCheckpoints({partition}));
  return kept;
}

absl::Status LogDirectory::MarkDeleted(const PartitionLog& log) {
  std::vector<std::filesystem::path> doomed;
  const absl::Status renamed = RenameToDelete({&log}, doomed);
  for (std::filesystem::path& path : doomed) deleted_.push_back({std::move(path), Timestamp{}});
  return renamed;
}

absl::Status LogDirectory::RenameToDelete(const std::vector<const PartitionLog*>& logs,
                                          std::vector<std::filesystem::path>& doomed) {
  SLIP_RETURN_IF_ERROR(ForgetEntries(logs));
  // Opened first, so that a lack of descriptors shows before a log has lost its name.
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> directory, io_.Open(config_.log_dir, OpenMode::kDirectory));
  for (const PartitionLog* log : logs) {
    std::filesystem::path path = config_.log_dir / MarkedName(log->partition(), kDeleteSuffix, /*shortened=*/true);
    SLIP_RETURN_IF_ERROR(io_.Rename(log->directory(), path));
    doomed.push_back(std::move(path));
  }
  return directory->Sync();
}

asio::awaitable<absl::Status> LogDirectory::DeleteAll(IoQueue& queue, std::vector<TopicPartition> partitions) {
  SLIP_CHECK(lock_ != nullptr);
  std::vector<const PartitionLog*> logs;
  for (const TopicPartition& partition : partitions) {
    logs.push_back(Find(partition));
    if (logs.back() == nullptr)
      co_return absl::NotFoundError(absl::StrCat(partition.ToString(), " is not in ", config_.log_dir.string()));
  }
  std::vector<std::filesystem::path> doomed;
  const absl::Status deleted = co_await queue.DoBlocking([&]() -> absl::Status {
    SLIP_RETURN_IF_ERROR(ForgetCheckpointsToDelete(partitions));
    return RenameToDelete(logs, doomed);
  });
  for (size_t i = 0; i < doomed.size(); ++i) {
    deleted_.push_back({std::move(doomed[i]), Timestamp{}});
    logs_.erase(partitions[i]);
  }
  co_return deleted;
}

std::vector<std::filesystem::path> LogDirectory::DueForRemoval(Timestamp now) {
  if (room_ != nullptr && !deleted_.empty()) room_->CheckSoon();  // for the next call
  const bool is_room_tight = room_ != nullptr && room_->is_tight();

  std::vector<std::filesystem::path> due;
  for (DeletedDirectory& directory : deleted_) {
    if (directory.due < Timestamp{0}) directory.due = Later(now, config_.log.file_delete_delay);
    if (directory.due <= now || is_room_tight) due.push_back(directory.path);
  }
  return due;
}

absl::Status LogDirectory::RemoveDeleted(Timestamp now) {
  absl::Status removed;
  std::set<std::string> paths_gone;
  for (const std::filesystem::path& path : DueForRemoval(now)) {
    if (health_->offline()) break;
    const absl::Status gone = io_.RemoveTree(path);
    removed.Update(gone);
    // If it is not gone, the next call tries again.
    if (gone.ok()) paths_gone.insert(path.native());
  }
  std::erase_if(deleted_, [&](const DeletedDirectory& each) { return paths_gone.contains(each.path.native()); });
  return removed;
}

asio::awaitable<absl::Status> LogDirectory::RemoveDeleted(IoQueue& queue, Timestamp now, std::function<bool()> go_on) {
  absl::Status removed;
  std::set<std::string> paths_gone;
  for (const std::filesystem::path& path : DueForRemoval(now)) {
    if (health_->offline() || !go_on()) break;
    // Past io_: a deleted directory that cannot be removed is no reason to take the log dir offline.
    const absl::Status gone = co_await queue.RemoveTree(disk_, path, go_on);
    removed.Update(gone);
    if (gone.ok()) paths_gone.insert(path.native());
  }
  std::erase_if(deleted_, [&](const DeletedDirectory& each) { return paths_gone.contains(each.path.native()); });
  co_return removed;
}

// Removes what earlier runs have deleted. Without this nothing would be removed if every run is shorter than
// file.delete.delay.ms.
void LogDirectory::RemoveFound() {
  for (const DeletedDirectory& directory : deleted_)
    if (directory.found) io_.RemoveTree(directory.path).IgnoreError();  // or the next run does it
}

// Futures.

PartitionLog* LogDirectory::FindFuture(const TopicPartition& partition) {
  const auto found = futures_.find(partition);
  return found == futures_.end() ? nullptr : found->second.get();
}

std::vector<TopicPartition> LogDirectory::future_partitions() const {
  std::vector<TopicPartition> partitions;
  partitions.reserve(futures_.size());
  for (const auto& [partition, log] : futures_) partitions.push_back(partition);
  std::ranges::sort(partitions);
  return partitions;
}

absl::StatusOr<PartitionLog*> LogDirectory::GetOrCreateFuture(const TopicPartition& partition, Uuid topic_id) {
  SLIP_CHECK(lock_ != nullptr);
  SLIP_RETURN_IF_ERROR(ForgetCheckpoints({partition}));
  PartitionLog* log = FindFuture(partition);
  if (log == nullptr) {
    SLIP_ASSIGN_OR_RETURN(std::unique_ptr<PartitionLog> created,
                          OpenNew(partition, MarkedName(partition, kFutureSuffix, /*shortened=*/false)));
    log = created.get();
    futures_[partition] = std::move(created);
  }
  if (!topic_id.IsZero()) SLIP_RETURN_IF_ERROR(log->AssignTopicId(topic_id));
  return log;
}

absl::StatusOr<PartitionLog*> LogDirectory::PromoteFuture(const TopicPartition& partition) {
  PartitionLog* const future = FindFuture(partition);
  SLIP_CHECK(future != nullptr && Find(partition) == nullptr);
  // Closes the log and opens it again, so that no part of it keeps the old path (LOG-60).
  const LogOpenOptions options =
      WithSharedParts({.clean = true,
                       .begun = future->begun(),
                       .recovery_point = future->log_end_offset(),
                       .log_start_offset = future->log_start_offset(),
                       .start_may_be_remote = future->log_start_offset() < future->local_log_start_offset(),
                       .high_watermark = future->high_watermark(),
                       .first_dirty_offset = future->first_dirty_offset().value_or(Offset{}),
                       .now = config_.clock->WallTime()});
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> directory, io_.Open(config_.log_dir, OpenMode::kDirectory));
  SLIP_RETURN_IF_ERROR(ForgetEntries({future}));
  SLIP_RETURN_IF_ERROR(future->Close());
  const std::filesystem::path path = config_.log_dir / partition.ToString();
  SLIP_RETURN_IF_ERROR(io_.Rename(future->directory(), path));
  SLIP_RETURN_IF_ERROR(directory->Sync());
  futures_.erase(partition);
  SLIP_ASSIGN_OR_RETURN(logs_[partition], PartitionLog::Open(io_, path, partition, config_.log, options));
  return logs_[partition].get();
}

absl::Status LogDirectory::DeleteFuture(const TopicPartition& partition) {
  const auto found = futures_.find(partition);
  if (found == futures_.end())
    return absl::NotFoundError(absl::StrCat(partition.ToString(), " has no future log in ", config_.log_dir.string()));
  // On a failed disk the files stay as they are, and do no harm (INV-23).
  if (!health_->offline()) {
    SLIP_RETURN_IF_ERROR(ForgetCheckpointsToDelete({partition}));
    SLIP_RETURN_IF_ERROR(MarkDeleted(*found->second));
  }
  futures_.erase(found);
  return absl::OkStatus();
}

absl::Status LogDirectory::Close() {
  if (lock_ == nullptr) return absl::OkStatus();
  const absl::Status closed = CloseAll();
  lock_.reset();  // after an error too (LOG-142)
  return closed;
}

std::vector<absl::Status> LogDirectory::CloseLogs(const std::vector<PartitionLog*>& logs, size_t threads) {
  if (SyncsTogether(static_cast<size_t>(std::ranges::count_if(logs, &PartitionLog::unflushed)), *handle_))
    return PartitionLog::CloseTogether(logs, *handle_,
                                       std::min(threads, static_cast<size_t>(config_.num_recovery_threads)));
  std::vector<absl::Status> closed(logs.size());
  InParallel(logs.size(), threads, [&](size_t i) { closed[i] = logs[i]->Close(); });
  return closed;
}

absl::Status LogDirectory::CloseAll() {
  if (journal_ != nullptr) journal_->Stop();
  if (pacer_ != nullptr) pacer_->Stop();  // a running piece may still take the log dir offline

  std::vector<PartitionLog*> to_close;
  for (const auto* logs : {&logs_, &futures_})
    for (const auto& [partition, log] : *logs) to_close.push_back(log.get());
  // Sorted, so that every run closes the logs in the same order (INV-28).
  std::ranges::sort(to_close, {},
                    [](const PartitionLog* log) -> absl::string_view { return log->directory().native(); });
  const std::vector<absl::Status> results = CloseLogs(to_close, static_cast<size_t>(config_.num_sync_threads));
  absl::Status closed;
  std::vector<PartitionLog*> again;
  for (size_t i = 0; i < to_close.size(); ++i) {
    if (absl::IsResourceExhausted(results[i])) {
      again.push_back(to_close[i]);
    } else {
      closed.Update(results[i]);
    }
  }
  // Closed one after the other, these may have enough descriptors.
  for (const absl::Status& result : CloseLogs(again, /*threads=*/1)) closed.Update(result);
  if (journal_ != nullptr) closed.Update(journal_->Close());
  const std::vector<LogOffsets> offsets = OffsetsOfAll();
  logs_.clear();
  futures_.clear();
  // After a disk failure the state of the files is unknown, so no checkpoint is written (LOG-143).
  if (health_->offline()) return Annotate(health_->cause(), absl::StrCat(config_.log_dir.string(), " is offline"));
  const absl::Status checkpointed = WriteCheckpoints(offsets);
  SLIP_RETURN_IF_ERROR(closed);
  SLIP_RETURN_IF_ERROR(checkpointed);
  SLIP_RETURN_IF_ERROR(WriteCleanShutdownMark(io_, config_.log_dir, broker_epoch_));
  RemoveFound();  // after the marker: this may take long, and if it is interrupted the next start needs no recovery
  return absl::OkStatus();
}

}  // namespace slipstream
