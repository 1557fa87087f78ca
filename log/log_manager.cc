#include "log/log_manager.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/check.h"
#include "log/base/in_parallel.h"
#include "log/base/status.h"
#include "log/dir/directory_set.h"

namespace slipstream {

absl::StatusOr<std::unique_ptr<LogManager>> LogManager::Open(FileIo& io, const LogManagerConfig& config) {
  if (config.log_dirs.empty()) return absl::InvalidArgumentError("log.dirs names no directory");
  std::unique_ptr<LogManager> manager(new LogManager);
  manager->log_config_ = config.log;
  manager->clock_ = config.clock;
  manager->leaves_doubts_to_caller_ = config.leaves_doubts_to_caller;
  const absl::Status opened = manager->OpenAll(io, config);
  if (opened.ok()) return manager;
  // Gives back the clean-shutdown markers that were there. A new one would hide a crash from the next start.
  for (const std::unique_ptr<LogDirectory>& directory : manager->directories_)
    if (directory->had_clean_mark()) directory->Close().IgnoreError();
  return opened;
}

absl::Status LogManager::OpenAll(FileIo& io, const LogManagerConfig& config) {
  std::vector<absl::StatusOr<std::unique_ptr<LogDirectory>>> opened(config.log_dirs.size());
  InParallel(opened.size(), config.num_sync_threads == 1 ? 1 : opened.size(), [&](size_t i) {
    opened[i] = LogDirectory::Open(io, {.log_dir = config.log_dirs[i],
                                        .log = config.log,
                                        .num_recovery_threads = config.num_recovery_threads,
                                        .num_sync_threads = config.num_sync_threads,
                                        .cluster_id = config.cluster_id,
                                        .node_id = config.node_id,
                                        .identity_is_final = config.identity_is_final,
                                        .clock = config.clock,
                                        .on_loaded = config.on_loaded,
                                        .holds_replicas = config.holds_replicas,
                                        .journal = config.journal});
  });
  absl::Status refused;
  for (size_t i = 0; i < opened.size(); ++i) {
    if (opened[i].ok()) {
      directories_.push_back(*std::move(opened[i]));
    } else if (IsDiskFailure(opened[i].status()) && config.log_dirs.size() > 1) {
      never_opened_.push_back({config.log_dirs[i], opened[i].status()});
    } else {
      refused.Update(opened[i].status());
    }
  }
  SLIP_RETURN_IF_ERROR(refused);
  if (directories_.empty()) return never_opened_.front().cause;
  SLIP_RETURN_IF_ERROR(CheckThatTheyBelongTogether());
  // Finishes moves that were interrupted after the old log was deleted.
  return never_opened_.empty() && !leaves_doubts_to_caller_ ? FinishMoves() : absl::OkStatus();
}

absl::Status LogManager::CheckThatTheyBelongTogether() {
  std::vector<LogDirContents> contents;
  for (const std::unique_ptr<LogDirectory>& directory : directories_) {
    contents.push_back({.path = directory->path(),
                        .identity = {directory->cluster_id(), directory->node_id(), directory->directory_id()},
                        .partitions = directory->partitions(),
                        .holds_logs = directory->HoldsLogs()});
    for (const TopicPartition& partition : contents.back().partitions) homes_.try_emplace(partition, directory.get());
    if (leaves_doubts_to_caller_) contents.back().partitions.clear();
  }
  SLIP_ASSIGN_OR_RETURN(const std::string cluster_id, FindClusterOfLogDirs(contents));
  return BelongToCluster(cluster_id);
}

absl::Status LogManager::BelongToCluster(const std::string& cluster_id) {
  // Checks all of them before it changes one.
  for (const std::unique_ptr<LogDirectory>& directory : directories_)
    SLIP_RETURN_IF_ERROR(directory->MayBelongToCluster(cluster_id));
  for (const std::unique_ptr<LogDirectory>& directory : directories_)
    SLIP_RETURN_IF_ERROR(directory->BelongToCluster(cluster_id));
  return absl::OkStatus();
}

absl::Status LogManager::WriteIdentity() {
  for (const std::unique_ptr<LogDirectory>& directory : directories_) SLIP_RETURN_IF_ERROR(directory->WriteIdentity());
  return absl::OkStatus();
}

int64_t LogManager::previous_broker_epoch() const {
  const int64_t epoch = directories_.front()->previous_broker_epoch();
  const bool is_same = std::ranges::all_of(
      directories_, [epoch](const auto& directory) { return directory->previous_broker_epoch() == epoch; });
  return is_same && never_opened_.empty() ? epoch : -1;
}

bool LogManager::WasClosedCleanly(const TopicPartition& partition) {
  if (const LogDirectory* const home = DirectoryOf(partition)) return home->had_clean_mark();
  return std::ranges::all_of(directories_, &LogDirectory::had_clean_mark);
}

void LogManager::SetBrokerEpoch(int64_t epoch) {
  for (const std::unique_ptr<LogDirectory>& directory : directories_) directory->SetBrokerEpoch(epoch);
}

std::vector<TopicPartition> LogManager::partitions() const {
  std::vector<TopicPartition> all;
  all.reserve(homes_.size());
  for (const auto& [partition, directory] : homes_) all.push_back(partition);
  std::ranges::sort(all);
  return all;
}

LogDirectory* LogManager::OnlineAt(const std::filesystem::path& log_dir) {
  const auto found = std::ranges::find_if(directories_, [&](const auto& directory) {
    return directory->path() == log_dir && !directory->health().offline();
  });
  return found == directories_.end() ? nullptr : found->get();
}

LogDirectory* LogManager::DirectoryOf(const TopicPartition& partition) {
  const auto home = homes_.find(partition);
  return home == homes_.end() ? nullptr : home->second;
}

void LogManager::SetHome(const TopicPartition& partition, LogDirectory* directory) {
  const std::lock_guard guard(homes_mutex_);
  if (directory != nullptr) {
    homes_[partition] = directory;
  } else {
    homes_.erase(partition);
  }
}

LogDirectory* LogManager::DirectoryOfFuture(const TopicPartition& partition) {
  for (const std::unique_ptr<LogDirectory>& directory : directories_)
    if (directory->FindFuture(partition) != nullptr) return directory.get();
  return nullptr;
}

absl::Status LogManager::DeleteFutures(const TopicPartition& partition, const LogDirectory* but) {
  for (const std::unique_ptr<LogDirectory>& directory : directories_)
    if (directory.get() != but && directory->FindFuture(partition) != nullptr)
      SLIP_RETURN_IF_ERROR(directory->DeleteFuture(partition));
  return absl::OkStatus();
}

std::filesystem::path LogManager::PreferredLogDir(const TopicPartition& partition,
                                                  const std::filesystem::path& wish) const {
  if (directories_.size() == 1) return wish;
  // A directory may exist without a log: the log was created or moved there, and then could not be opened for lack of
  // descriptors. It must not be created a second time elsewhere.
  for (const std::unique_ptr<LogDirectory>& directory : directories_)
    if (!directory->health().offline() && directory->HasDirectoryOf(partition)) return directory->path();
  return wish;
}

LogDirectory* LogManager::PlaceFor(const std::filesystem::path& wish, const Placed& placed) {
  LogDirectory* const wanted = OnlineAt(wish);
  return wanted == nullptr ? LeastLoaded(placed) : wanted;
}

LogDirectory* LogManager::LeastLoaded(const Placed& placed) {
  const auto load = [&placed](LogDirectory& directory) {
    const auto more = placed.find(&directory);
    return directory.partition_count() + (more == placed.end() ? 0 : more->second.size());
  };
  LogDirectory* least = nullptr;
  for (const std::unique_ptr<LogDirectory>& directory : directories_) {
    if (directory->health().offline()) continue;
    if (least == nullptr || load(*directory) < load(*least)) least = directory.get();
  }
  return least;
}

PartitionLog* LogManager::Find(const TopicPartition& partition) {
  LogDirectory* const directory = DirectoryOf(partition);
  return directory == nullptr ? nullptr : directory->Find(partition);
}

absl::StatusOr<PartitionLog*> LogManager::GetOrCreate(const TopicPartition& partition, Uuid topic_id) {
  LogDirectory* directory = DirectoryOf(partition);
  if (directory == nullptr) {
    const std::vector<OfflineDirectory> offline = offline_directories();
    if (!offline.empty())
      return absl::UnavailableError(absl::StrCat(
          partition.ToString(), " is not in any online log directory, and may be in the offline log directory ",
          offline.front().path.native(), ": ", offline.front().cause.message()));
    SLIP_RETURN_IF_ERROR(SetUnsettledFuturesAside(partition));
    // Finishes a move that was interrupted between its two renames, as FinishMoves does: that log has all records.
    directory = DirectoryOfFuture(partition);
    if (directory != nullptr) SLIP_RETURN_IF_ERROR(directory->PromoteFuture(partition).status());
    if (directory == nullptr) directory = PlaceFor(PreferredLogDir(partition, /*wish=*/{}), /*placed=*/{});
    if (directory == nullptr) return absl::UnavailableError("all log directories went offline just now");
  }
  const absl::StatusOr<PartitionLog*> log = directory->GetOrCreate(partition, topic_id);
  // Also if the log was created but its topic id could not be written.
  if (DirectoryOf(partition) == nullptr && directory->Find(partition) != nullptr) SetHome(partition, directory);
  return log;
}

void LogManager::CreateMissing(const std::vector<NewLog>& wanted) {
  if (offline_directories().empty()) CreateNew(wanted);  // else the partitions may be there
}

LogManager::Placed LogManager::PlaceMissing(const std::vector<NewLog>& wanted) {
  Placed placed;
  for (const NewLog& log : wanted) {
    if (DirectoryOf(log.partition) != nullptr) continue;
    if (!SetUnsettledFuturesAside(log.partition).ok() || FindFuture(log.partition) != nullptr) continue;
    LogDirectory* const chosen = PlaceFor(log.log_dir, placed);
    if (chosen == nullptr) return {};  // all log dirs have just gone offline
    placed[chosen].push_back(log);
  }
  return placed;
}

void LogManager::SetHomes(const std::vector<NewLog>& logs, LogDirectory& directory) {
  for (const NewLog& log : logs)
    if (directory.Find(log.partition) != nullptr) SetHome(log.partition, &directory);
}

void LogManager::CreateNew(const std::vector<NewLog>& wanted) {
  std::vector<NewLog> wished = wanted;
  for (NewLog& log : wished) log.log_dir = PreferredLogDir(log.partition, log.log_dir);
  const Placed placed = PlaceMissing(wished);
  for (const std::unique_ptr<LogDirectory>& directory : directories_) {
    const auto some = placed.find(directory.get());
    if (some == placed.end()) continue;
    directory->CreateMissing(some->second);
    SetHomes(some->second, *directory);
  }
}

asio::awaitable<void> LogManager::CreateAll(IoQueue& queue, std::vector<NewLog> wanted) {
  if (!offline_directories().empty()) co_return;
  const std::function<absl::Status()> wish = [&] {
    for (NewLog& log : wanted) log.log_dir = PreferredLogDir(log.partition, log.log_dir);
    return absl::OkStatus();
  };
  if (directories_.size() > 1) (void)co_await queue.DoBlocking(wish);

  // In the order of the log dirs. That of their addresses differs from run to run (INV-28).
  const Placed placed = PlaceMissing(wanted);
  for (const std::unique_ptr<LogDirectory>& directory : directories_) {
    const auto some = placed.find(directory.get());
    if (some == placed.end()) continue;
    co_await directory->CreateAll(queue, some->second);
    SetHomes(some->second, *directory);
  }
}

absl::Status LogManager::Delete(const TopicPartition& partition) {
  LogDirectory* const directory = DirectoryOf(partition);
  if (directory == nullptr) return absl::NotFoundError(absl::StrCat(partition.ToString(), " is in no log directory"));
  SLIP_RETURN_IF_ERROR(DeleteFutures(partition, /*but=*/nullptr));
  SLIP_RETURN_IF_ERROR(directory->Delete(partition));
  SetHome(partition, nullptr);
  return absl::OkStatus();
}

asio::awaitable<absl::Status> LogManager::DeleteAll(std::vector<TopicPartition> partitions) {
  for (const TopicPartition& partition : partitions) {
    if (DirectoryOf(partition) == nullptr)
      co_return absl::NotFoundError(absl::StrCat(partition.ToString(), " is in no log directory"));
    SLIP_CO_RETURN_IF_ERROR(DeleteFutures(partition, /*but=*/nullptr));
  }
  absl::Status deleted;
  for (const std::unique_ptr<LogDirectory>& directory : directories_) {
    std::vector<TopicPartition> here;
    for (const TopicPartition& partition : partitions)
      if (DirectoryOf(partition) == directory.get()) here.push_back(partition);
    if (here.empty()) continue;
    const absl::Status one = co_await directory->DeleteAll(*queue_, here);
    deleted.Update(one);
    for (const TopicPartition& partition : here)
      if (directory->Find(partition) == nullptr) SetHome(partition, nullptr);
  }
  co_return deleted;
}

absl::StatusOr<std::filesystem::path> LogManager::SetAside(const TopicPartition& partition) {
  LogDirectory* const directory = DirectoryOf(partition);
  if (directory == nullptr) return absl::NotFoundError(absl::StrCat(partition.ToString(), " is in no log directory"));
  SLIP_RETURN_IF_ERROR(DeleteFutures(partition, /*but=*/nullptr));
  const absl::StatusOr<std::filesystem::path> kept = directory->SetAside(partition);
  if (directory->Find(partition) == nullptr) SetHome(partition, nullptr);
  return kept;
}

absl::StatusOr<PartitionLog*> LogManager::GetOrCreateFuture(const TopicPartition& partition,
                                                            const std::filesystem::path& log_dir) {
  LogDirectory* const wanted = OnlineAt(log_dir);
  if (wanted == nullptr)
    return absl::NotFoundError(absl::StrCat(log_dir.native(), " is not an online log directory of this node"));
  PartitionLog* const current = Find(partition);
  if (current == nullptr) return absl::NotFoundError(absl::StrCat(partition.ToString(), " is in no log directory"));
  if (LogDirectory* const from = DirectoryOf(partition); from->health().offline())
    return Annotate(from->health().cause(), absl::StrCat(from->path().native(), " is offline"));
  if (DirectoryOf(partition) == wanted)
    return absl::FailedPreconditionError(absl::StrCat(partition.ToString(), " is in ", log_dir.native(), " already"));
  SLIP_RETURN_IF_ERROR(DeleteFutures(partition, /*but=*/wanted));  // of an earlier move to another log dir
  return wanted->GetOrCreateFuture(partition, current->topic_id().value_or(Uuid{}));
}

PartitionLog* LogManager::FindFuture(const TopicPartition& partition) {
  LogDirectory* const directory = DirectoryOfFuture(partition);
  return directory == nullptr ? nullptr : directory->FindFuture(partition);
}

std::vector<std::pair<TopicPartition, std::filesystem::path>> LogManager::futures() const {
  std::vector<std::pair<TopicPartition, std::filesystem::path>> futures;
  for (const std::unique_ptr<LogDirectory>& directory : directories_)
    for (const TopicPartition& partition : directory->future_partitions())
      futures.emplace_back(partition, directory->path());
  return futures;
}

std::filesystem::path LogManager::log_dir(const TopicPartition& partition) {
  LogDirectory* const directory = DirectoryOf(partition);
  return directory == nullptr ? std::filesystem::path() : directory->path();
}

Uuid LogManager::directory_id(const TopicPartition& partition) {
  const LogDirectory* const directory = DirectoryOf(partition);
  return directory == nullptr ? Uuid() : directory->directory_id();
}

absl::StatusOr<PartitionLog*> LogManager::PromoteFuture(const TopicPartition& partition) {
  LogDirectory* const from = DirectoryOf(partition);
  LogDirectory* const to = DirectoryOfFuture(partition);
  SLIP_CHECK(from != nullptr && to != nullptr);
  const PartitionLog& current = *from->Find(partition);
  PartitionLog& future = *to->FindFuture(partition);
  SLIP_CHECK_GE(future.log_end_offset().value, current.log_end_offset().value);
  future.UpdateHighWatermark(current.high_watermark());  // AD-08; the log start cannot be raised above it
  if (current.log_start_offset() <= future.high_watermark())
    SLIP_RETURN_IF_ERROR(future.MaybeIncrementLogStartOffset(current.log_start_offset()));
  // The future log must be durable before the records of the old one are deleted.
  SLIP_RETURN_IF_ERROR(future.FlushBlocking());
  // The old log is deleted first. After a crash in between the next start finds only a future log and finishes the
  // move; it would refuse two log dirs with the same partition (LOG-36).
  SLIP_RETURN_IF_ERROR(from->Delete(partition));
  SetHome(partition, nullptr);
  SLIP_ASSIGN_OR_RETURN(PartitionLog* const log, to->PromoteFuture(partition));
  SetHome(partition, to);
  return log;
}

absl::Status LogManager::DeleteFuture(const TopicPartition& partition) {
  LogDirectory* const directory = DirectoryOfFuture(partition);
  if (directory == nullptr) return absl::NotFoundError(absl::StrCat(partition.ToString(), " has no future log"));
  return directory->DeleteFuture(partition);
}

absl::Status LogManager::WriteCheckpoints(const std::vector<LogOffsets>& offsets) {
  absl::Status written;
  for (const std::unique_ptr<LogDirectory>& directory : directories_) {
    const bool are_all_elsewhere = !offsets.empty() && OfThoseIn(*directory, offsets).empty();
    if (are_all_elsewhere) continue;  // this disk may be stalled
    written.Update(WriteCheckpoints([&offsets] { return offsets; }, &directory->health()));
  }
  return written;
}

std::vector<LogOffsets> LogManager::OfThoseIn(const LogDirectory& directory, std::vector<LogOffsets> offsets) {
  const std::lock_guard guard(homes_mutex_);
  std::erase_if(offsets, [&](const LogOffsets& log) { return DirectoryOf(log.partition) != &directory; });
  return offsets;
}

absl::Status LogManager::WriteCheckpoints(const std::function<std::vector<LogOffsets>()>& published, LogDirKey only) {
  absl::Status failed, went_offline;
  for (const std::unique_ptr<LogDirectory>& directory : directories_) {
    const bool is_wanted = only == nullptr || only == &directory->health();
    if (!is_wanted || directory->health().offline()) continue;
    directory->CheckStillMounted();
    const absl::Status written = directory->health().offline()
                                     ? directory->health().cause()
                                     : directory->WriteCheckpoints([&] { return OfThoseIn(*directory, published()); });
    // Each checkpoint is written as a new file, so kNotFound means that somebody has removed the whole directory.
    if (absl::IsNotFound(written)) directory->health().TakeOffline(written);
    const bool online = !directory->health().offline();
    (online ? failed : went_offline).Update(written);
  }
  if (!any_online()) failed.Update(went_offline);  // otherwise the remaining log dirs go on
  return failed;
}

std::vector<LogDirKey> LogManager::log_dir_keys() const {
  std::vector<LogDirKey> keys;
  for (const std::unique_ptr<LogDirectory>& directory : directories_) keys.push_back(&directory->health());
  return keys;
}

const RecoveryBudget& LogManager::recovery_budget(LogDirKey log_dir) const {
  const auto found =
      std::ranges::find_if(directories_, [log_dir](const auto& each) { return &each->health() == log_dir; });
  SLIP_CHECK(found != directories_.end());
  return (*found)->recovery_budget();
}

void LogManager::Maintain(Timestamp now) {
  for (const std::unique_ptr<LogDirectory>& directory : directories_)
    directory->RemoveDeleted(now).IgnoreError();  // the next call tries again
}

asio::awaitable<void> LogManager::RemoveDeleted(IoQueue& queue, Timestamp now, std::function<bool()> go_on) {
  for (const std::unique_ptr<LogDirectory>& directory : directories_) {
    const absl::Status removed = co_await directory->RemoveDeleted(queue, now, go_on);
    removed.IgnoreError();  // the next call tries again
  }
}

absl::Status LogManager::Close() {
  absl::Status closed;
  for (const std::unique_ptr<LogDirectory>& directory : directories_) {
    const bool was_offline = directory->health().offline();
    const absl::Status one = directory->Close();
    if (!was_offline || directories_.size() == 1) closed.Update(one);
  }
  return closed;
}

std::vector<LogManager::OfflineDirectory> LogManager::offline_directories() const {
  std::vector<OfflineDirectory> offline = never_opened_;
  for (const std::unique_ptr<LogDirectory>& directory : directories_)
    if (directory->health().offline()) offline.push_back({directory->path(), directory->health().cause()});
  return offline;
}

std::vector<std::filesystem::path> LogManager::online_directories() const {
  std::vector<std::filesystem::path> online;
  for (const std::unique_ptr<LogDirectory>& directory : directories_)
    if (!directory->health().offline()) online.push_back(directory->path());
  return online;
}

FileIo& LogManager::io(const std::filesystem::path& log_dir) {
  const auto found = std::ranges::find(directories_, log_dir, [](const auto& directory) { return directory->path(); });
  SLIP_CHECK(found != directories_.end());
  return (*found)->io();
}

bool LogManager::any_online() const {
  return std::ranges::any_of(directories_, [](const auto& directory) { return !directory->health().offline(); });
}

bool LogManager::IsOffline(const TopicPartition& partition) {
  LogDirectory* const directory = DirectoryOf(partition);
  return directory != nullptr && directory->health().offline();
}

std::vector<std::string> LogManager::LoadNotices() const {
  std::vector<std::string> notices;
  for (const OfflineDirectory& directory : never_opened_)
    notices.push_back(absl::StrCat(directory.path.native(), " is offline: ", directory.cause.message()));
  for (const std::unique_ptr<LogDirectory>& directory : directories_) {
    const std::vector<std::string> some = directory->LoadNotices();
    notices.insert(notices.end(), some.begin(), some.end());
  }
  return notices;
}

const std::string& LogManager::cluster_id() const { return directories_.front()->cluster_id(); }

std::vector<Uuid> LogManager::directory_ids() const {
  std::vector<Uuid> ids;
  for (const std::unique_ptr<LogDirectory>& directory : directories_) ids.push_back(directory->directory_id());
  return ids;
}

std::vector<Uuid> LogManager::offline_directory_ids() const {
  std::vector<Uuid> ids;
  for (const std::unique_ptr<LogDirectory>& directory : directories_)
    if (directory->health().offline()) ids.push_back(directory->directory_id());
  return ids;
}

}  // namespace slipstream
