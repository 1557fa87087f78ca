// One log directory and its partitions: locks the directory, recovers, opens and creates logs, and writes the
// checkpoints that tell the next start what it can trust. Owned by the LogManager and used on its thread, unless a call
// says "any thread".
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "log/base/clock.h"
#include "log/dir/checkpoint_file.h"
#include "log/dir/directory_health.h"
#include "log/dir/directory_io.h"
#include "log/dir/directory_lock.h"
#include "log/dir/new_logs.h"
#include "log/journal/journal.h"
#include "log/log_offsets.h"
#include "log/partition_log.h"

namespace slipstream {

struct JournaledRun;

struct LoadProgress {
  const std::filesystem::path& log_dir;
  size_t loaded, partitions;  // `loaded` of `partitions` are open
};
// Called after each partition that is loaded, and every 8 MiB of a recovery; on any thread, but one call at a time per
// log dir. Return an error to stop loading: Open fails with it, and the next start finds everything as this one did.
// Therefore after a clean stop the watch is called between partitions only, and the clean-shutdown marker is written
// again; a damaged segment that is found then is recovered to its end.
using LoadWatch = std::function<absl::Status(const LoadProgress&)>;

struct LogDirectoryConfig {
  std::filesystem::path log_dir;
  LogConfig log;
  int32_t num_recovery_threads = 2;  // num.recovery.threads.per.data.dir
  int32_t num_sync_threads = 32;  // for creating and closing logs: they wait for fsyncs, and a disk runs many at once
  std::string cluster_id;         // "": use the id in meta.properties; a new directory gets a random one
  // nullopt: use the id in meta.properties; a new directory gets 1.
  std::optional<int32_t> node_id;
  bool identity_is_final = true;  // false: a cluster may refuse this node; see WriteIdentity
  Clock* clock = &SystemClock();  // outlives the LogDirectory
  LoadWatch on_loaded;            // may be empty
  // A subdirectory that is no partition, and that the caller expects. Everybody else refuses a log dir that has it.
  std::string own_directory = {};
  bool holds_replicas = false;  // see LogOpenOptions::is_replica
  JournalOptions journal = {};
};

class LogDirectory {
 public:
  // Locks the directory, reads the checkpoints, removes the clean-shutdown marker, replays the journal, and opens every
  // partition on num_recovery_threads threads, with recovery where it is needed. Blocking. kFailedPrecondition: another
  // process uses the directory, it belongs to another cluster or node, or something other than partitions lies in it.
  static absl::StatusOr<std::unique_ptr<LogDirectory>> Open(FileIo& io, const LogDirectoryConfig& config);
  ~LogDirectory();

  // Makes this a copy of the cluster: writes its id to meta.properties. kFailedPrecondition: the directory holds
  // partitions of another cluster, and the two must not mix.
  absl::Status BelongToCluster(const std::string& cluster_id);
  // Returns the error that BelongToCluster would return, and changes nothing.
  absl::Status MayBelongToCluster(const std::string& cluster_id) const;

  // Writes meta.properties if `identity_is_final` has kept Open from it. REQUIRED before there are partitions.
  absl::Status WriteIdentity();

  // Returns the partitions with a current log, sorted.
  std::vector<TopicPartition> partitions() const;
  // Returns the log of a partition; creates it if there is none. From then on the log is used on the caller's thread;
  // the LogDirectory keeps it alive until Close.
  absl::StatusOr<PartitionLog*> GetOrCreate(const TopicPartition& partition, Uuid topic_id);
  // Creates the logs that do not exist yet, many at once. Skips one that fails: GetOrCreate then returns its error.
  void CreateMissing(const std::vector<NewLog>& wanted);
  // Does the same without blocking the thread. REQUIRES: until this returns, nobody else creates them.
  asio::awaitable<void> CreateAll(IoQueue& queue, std::vector<NewLog> wanted);
  PartitionLog* Find(const TopicPartition& partition);  // nullptr: there is none
  // Replaces a failed log by one that is recovered from its files, as after a crash. After an error the failed log
  // stays. REQUIRES: no thread uses the log.
  asio::awaitable<absl::StatusOr<PartitionLog*>> Reopen(IoQueue& queue, TopicPartition partition);
  // True if the partition's directory exists, even if its log could not be opened.
  bool HasDirectoryOf(const TopicPartition& partition);
  // Deletes the partition: renames its directory to -delete, which RemoveDeleted removes later, or Close of the next
  // run at the latest (LOG-59). REQUIRES: no thread uses the log.
  absl::Status Delete(const TopicPartition& partition);
  // Deletes several partitions, without blocking the thread and with as few fsyncs as for one. After an error some of
  // them may be deleted; Find tells which. REQUIRES: until this returns, nobody uses them or creates them again.
  asio::awaitable<absl::Status> DeleteAll(IoQueue& queue, std::vector<TopicPartition> partitions);
  // Takes the partition out of use but keeps its files: moves them into a subdirectory whose name ends in -stray, and
  // returns its path. That directory is a log dir of its own. Everything that reads this log dir skips it, and no
  // broker deletes it (LOG-34). REQUIRES: no thread uses the log.
  absl::StatusOr<std::filesystem::path> SetAside(const TopicPartition& partition);

  // Rewrites the four checkpoint files (recovery-point-, log-start-, replication- and cleaner-offset-checkpoint) from
  // the offsets that the owners of the logs have published, each file only if it changed. Any thread: reads published
  // offsets, never a log. Calls `published` when it is this call's turn to write.
  absl::Status WriteCheckpoints(const std::function<std::vector<LogOffsets>()>& published);
  absl::Status WriteCheckpoints(const std::vector<LogOffsets>& offsets);

  // Closes every log, removes the journal and writes the checkpoints; then, if all of that worked, the clean-shutdown
  // marker; then removes directories that earlier runs have deleted, and releases the lock. Returns the first error. If
  // the log dir is offline, writes nothing more and returns why it is. REQUIRES: no other thread uses a log.
  absl::Status Close();

  // Removes the directories that Delete renamed at least file.delete.delay.ms ago. Blocking, for up to a second per GB.
  absl::Status RemoveDeleted(Timestamp now);
  // Does the same without blocking the thread. Ends between two files once `go_on` returns false; the rest is removed
  // by the next call, or in the next run.
  asio::awaitable<absl::Status> RemoveDeleted(IoQueue& queue, Timestamp now, std::function<bool()> go_on);

  // Returns the partition's future log; creates it if there is none. A future log is a copy of the current log, which
  // lies in another log dir, and replaces it once it has caught up (LOG-34, KIP-113). Removes it from the checkpoints:
  // after a crash all of it is scanned.
  absl::StatusOr<PartitionLog*> GetOrCreateFuture(const TopicPartition& partition, Uuid topic_id);
  PartitionLog* FindFuture(const TopicPartition& partition);
  std::vector<TopicPartition> future_partitions() const;
  // Makes the future log the current one, under a new PartitionLog. REQUIRES: this log dir has a future log and no
  // current log of the partition; no thread uses it.
  absl::StatusOr<PartitionLog*> PromoteFuture(const TopicPartition& partition);
  absl::Status DeleteFuture(const TopicPartition& partition);
  absl::StatusOr<std::filesystem::path> SetFutureAside(const TopicPartition& partition);  // as SetAside

  const std::filesystem::path& path() const { return config_.log_dir; }
  size_t partition_count() const { return logs_.size() + futures_.size(); }
  bool HoldsLogs() const { return partition_count() > 0; }
  // Takes the log dir offline if its meta.properties is gone: its disk was unmounted, or it was removed. Any thread.
  void CheckStillMounted();
  DirectoryHealth& health() { return *health_; }
  const RecoveryBudget& recovery_budget() const { return *recovery_budget_; }
  FileIo& io() { return io_; }  // for files beside the partitions: a disk error takes this directory offline

  // What recovery removed when the partitions were opened, in words for the user.
  std::vector<std::string> LoadNotices() const;

  const std::string& cluster_id() const { return cluster_id_; }
  Uuid directory_id() const { return directory_id_; }
  int32_t node_id() const { return node_id_; }

  // The broker epoch is the number of a registration at a controller. The clean-shutdown marker keeps it, so that the
  // controller can tell that the next run has all records of this one. -1: there is none.
  int64_t previous_broker_epoch() const { return previous_broker_epoch_; }
  void SetBrokerEpoch(int64_t epoch) { broker_epoch_ = epoch; }
  bool had_clean_mark() const { return clean_start_; }

 private:
  using Logs = absl::flat_hash_map<TopicPartition, std::unique_ptr<PartitionLog>>;

  LogDirectory(FileIo& io, const LogDirectoryConfig& config);

  absl::Status CheckThatItIsOurs();  // changes nothing: the user may have named another program's directory
  absl::Status TakeOverDirectory();  // lock, meta.properties, clean-shutdown mark, checkpoints
  absl::Status ReadCheckpoints();
  static TopicPartition LocalStartKey(const TopicPartition& partition);  // in log_starts_
  struct Found {
    TopicPartition partition;
    std::string name;  // of its directory
    bool future = false;
  };
  absl::StatusOr<std::vector<Found>> FindPartitions();
  absl::Status LoadAll(const std::vector<Found>& found);
  absl::StatusOr<std::unique_ptr<PartitionLog>> Load(const Found& found, std::function<absl::Status()> may_go_on);
  LogOpenOptions OptionsFor(const Found& found);
  absl::Status SaveTrimmedEpochs();
  void PrepareJournal();
  absl::Status ReplayAndLoad();
  absl::Status SetMisfitsAside(const std::string& directory, std::vector<JournaledRun> runs);
  static absl::Status ForgetEntries(const std::vector<const PartitionLog*>& logs);  // see JournaledLog::Forget
  absl::Status TakeFuture(std::unique_ptr<PartitionLog> future);
  absl::Status RaiseRecoveryPoint(const TopicPartition& partition, Offset offset);
  std::vector<NewLog> MissingOf(std::vector<NewLog> wanted);
  // Returns a log for each; nullptr: it has failed. Any thread.
  std::vector<std::unique_ptr<PartitionLog>> MakeLogs(const std::vector<NewLog>& missing);
  void TakeLogs(std::vector<std::unique_ptr<PartitionLog>> made);
  std::unique_ptr<PartitionLog> TryOpenNew(const NewLog& wanted);
  absl::StatusOr<std::unique_ptr<PartitionLog>> OpenNew(const TopicPartition& partition, const std::string& name);
  absl::StatusOr<std::filesystem::path> SetAside(const TopicPartition& partition, Logs& logs);
  absl::StatusOr<std::filesystem::path> MakeStrayLogDir(const TopicPartition& partition);
  absl::Status MarkDeleted(const PartitionLog& log);
  // Renames directories to -delete. Adds to `doomed` the new name of each that has been renamed.
  absl::Status RenameToDelete(const std::vector<const PartitionLog*>& logs, std::vector<std::filesystem::path>& doomed);
  std::vector<std::filesystem::path> DueForRemoval(Timestamp now);
  void RemoveFound();
  LogOpenOptions WithSharedParts(LogOpenOptions options) const;  // adds what all logs of this log dir share
  absl::Status CloseAll();
  std::vector<absl::Status> CloseLogs(const std::vector<PartitionLog*>& logs, size_t threads);

  std::shared_ptr<DirectoryHealth> health_ = std::make_shared<DirectoryHealth>();
  FileIo& disk_;
  DirectoryIo io_;  // over disk_: all but the lock goes through it
  LogDirectoryConfig config_;
  std::shared_ptr<RecoveryBudget> recovery_budget_ = std::make_shared<RecoveryBudget>(config_.log.recovery_bytes_max);
  std::unique_ptr<DirectoryLock> lock_;  // nullptr: closed
  // Open as long as the log dir: a sync of the file system reports only writes that failed after its handle was opened.
  std::shared_ptr<File> handle_;
  std::shared_ptr<WriteBackPacer> pacer_;  // nullptr: the system refuses sync_file_range
  std::shared_ptr<ReservedRoom> room_;     // nullptr without a pacer
  std::shared_ptr<BackgroundSpacing> spacing_;
  std::shared_ptr<Journal> journal_;  // nullptr: it would not help on this file system
  std::vector<std::string> journal_notices_;
  bool empty_ = true;  // it had no subdirectory when it was opened
  bool clean_start_ = false;
  std::atomic<bool> has_identity_ = true;  // meta.properties says what the members below say
  std::string cluster_id_;
  Uuid directory_id_;
  int32_t node_id_ = 0;
  int64_t previous_broker_epoch_ = -1, broker_epoch_ = -1;
  std::vector<LogOffsets> OffsetsOfAll() const;
  absl::Status ForgetCheckpoints(const std::vector<TopicPartition>& partitions);
  absl::Status ForgetCheckpointsToDelete(const std::vector<TopicPartition>& partitions);

  std::mutex checkpoints_mutex_;  // held while a checkpoint file is written (LOG-53); guards what the files hold:
  OffsetCheckpoint recovery_points_, log_starts_, high_watermarks_, first_dirty_offsets_;
  std::set<TopicPartition> to_forget_;  // deleted while the disk had no room for new checkpoints
  Logs logs_, futures_;
  struct DeletedDirectory {
    std::filesystem::path path;
    Timestamp due;       // when it may be removed; -1: not decided yet
    bool found = false;  // an earlier run deleted it: Close removes it at the latest
  };
  std::vector<DeletedDirectory> deleted_;  // renamed, not removed yet
};

// Orders two logs of one partition by how far they have come. The leader epoch counts first: a log with a newer epoch
// may end lower, because the log it copies was truncated.
std::pair<LeaderEpoch, Offset> ReachOf(const PartitionLog& log);

}  // namespace slipstream
