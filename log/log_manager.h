// All log directories of a broker or a copy: decides where a new partition goes, knows which directory holds which
// partition, and keeps the others running when a disk fails. One per process; used on the thread that opened it, unless
// a call says "any thread".
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "log/dir/log_directory.h"
#include "log/io/blocking_queue.h"

namespace slipstream {

struct LogManagerConfig {
  std::vector<std::filesystem::path> log_dirs;  // at least one, all different
  LogConfig log;
  int32_t num_recovery_threads = 2;  // num.recovery.threads.per.data.dir, >= 1
  int32_t num_sync_threads = 32;     // of each log dir, >= 1
  std::string cluster_id;            // this and the next two: see LogDirectoryConfig
  std::optional<int32_t> node_id;
  bool identity_is_final = true;
  Clock* clock = &SystemClock();  // outlives the LogManager
  LoadWatch on_loaded;            // may be empty; log dirs call it concurrently
  // True: Open finishes no move, and accepts a partition in several log dirs. The caller settles both with the help of
  // its controller before it uses a log. A future log that it leaves is set aside when the partition gets a new log.
  bool leaves_doubts_to_caller = false;
  bool holds_replicas = false;  // see LogOpenOptions::is_replica
  JournalOptions journal = {};
};

class LogManager {
 public:
  struct OfflineDirectory {
    std::filesystem::path path;
    absl::Status cause;
  };

  // Opens all log dirs, each on its own thread, and finishes moves that a crash interrupted. Blocking. A log dir whose
  // disk fails stays offline (see offline_directories()) as long as another one can be opened. Errors (LOG-36, LOG-55,
  // LOG-57): no log dir can be opened; another process holds a lock; the log dirs belong to different clusters or
  // nodes; two of them hold the same partition. After an error those that had a clean stop keep their marker.
  static absl::StatusOr<std::unique_ptr<LogManager>> Open(FileIo& io, const LogManagerConfig& config);

  // Makes this a copy of the cluster, as LogDirectory::BelongToCluster does. kFailedPrecondition: a log dir holds
  // partitions of another cluster; then no log dir has changed.
  absl::Status BelongToCluster(const std::string& cluster_id);

  absl::Status WriteIdentity();  // see LogDirectory

  // Returns the broker epoch of the last run; -1: it had none, or did not end cleanly in every log dir.
  int64_t previous_broker_epoch() const;
  void SetBrokerEpoch(int64_t epoch);  // for the next run
  // Returns true if the partition's log dir had a clean-shutdown marker. Without a log: if all log dirs had one.
  bool WasClosedCleanly(const TopicPartition& partition);

  std::vector<TopicPartition> partitions() const;  // with a current log, sorted
  // Returns the log of a partition; creates it if there is none, in the log dir with the fewest partitions. If an
  // earlier try left a directory without a log, the log goes there: no start accepts a partition in two log dirs. If an
  // interrupted move left only a future log, that becomes the log. From then on the log is used on the caller's thread;
  // the LogManager keeps it alive until Close. kUnavailable: the partition is in no online log dir, but may be in an
  // offline one.
  absl::StatusOr<PartitionLog*> GetOrCreate(const TopicPartition& partition, Uuid topic_id);
  // Creates the logs that are in no log dir, many at once: in NewLog::log_dir if that is one of ours, else where
  // GetOrCreate would. Skips one that fails: GetOrCreate then returns its error.
  void CreateMissing(const std::vector<NewLog>& wanted);
  // Does the same while a log dir is offline too. REQUIRES: the partitions are new here, so that it cannot hold them.
  void CreateNew(const std::vector<NewLog>& wanted);
  // As CreateMissing, without blocking the thread. REQUIRES: until this returns, nobody else creates them.
  asio::awaitable<void> CreateAll(IoQueue& queue, std::vector<NewLog> wanted);
  PartitionLog* Find(const TopicPartition& partition);  // nullptr: there is none
  // See LogDirectory::Reopen. REQUIRES: the partition has a log.
  asio::awaitable<absl::StatusOr<PartitionLog*>> Reopen(IoQueue& queue, const TopicPartition& partition) {
    return DirectoryOf(partition)->Reopen(queue, partition);
  }
  // Deletes the partition; Maintain removes its files later (LOG-59). REQUIRES: no thread uses the log.
  absl::Status Delete(const TopicPartition& partition);
  // Deletes several partitions without blocking the thread, if UseQueue was called. After an error some of them may be
  // deleted; Find tells which. REQUIRES: until this returns, nobody uses them or creates them again.
  asio::awaitable<absl::Status> DeleteAll(std::vector<TopicPartition> partitions);
  // From now on this queue does the work of DeleteAll that waits for the disk. It outlives this, or its last use.
  void UseQueue(IoQueue& queue) { queue_ = &queue; }
  IoQueue& queue() { return *queue_; }  // without UseQueue it blocks
  // Takes the partition out of use but keeps its files: see LogDirectory::SetAside. REQUIRES: no thread uses the log.
  absl::StatusOr<std::filesystem::path> SetAside(const TopicPartition& partition);

  // Starts or continues a move (KIP-113): returns the partition's future log in `log_dir`, which the caller fills from
  // the current log. Deletes a future log in another log dir. No checkpoint mentions it before PromoteFuture or Close,
  // so a crash has all of it scanned. kNotFound: `log_dir` is not one of ours or is offline. kFailedPrecondition: the
  // partition is in it already. If the current log's directory is offline, returns why it is.
  absl::StatusOr<PartitionLog*> GetOrCreateFuture(const TopicPartition& partition,
                                                  const std::filesystem::path& log_dir);
  PartitionLog* FindFuture(const TopicPartition& partition);
  std::vector<std::pair<TopicPartition, std::filesystem::path>> futures() const;  // all moves, and where they go
  // Finishes a move: the future log takes over the high watermark and log start of the current log and replaces it.
  // Returns the new log; older pointers to both are invalid. The future log is flushed before the current one is
  // deleted, so the records are durable at every moment.
  // REQUIRES: no thread uses either log; the future log has all records of the current one.
  absl::StatusOr<PartitionLog*> PromoteFuture(const TopicPartition& partition);
  absl::Status DeleteFuture(const TopicPartition& partition);

  // --- For LogManagerConfig::leaves_doubts_to_caller. REQUIRES: no thread uses the logs of the partition.
  std::vector<TopicPartition> duplicates() const;  // those that several online log dirs hold
  // Keeps the partition's log of this topic id that has come furthest, and sets the others aside. Returns their paths.
  absl::StatusOr<std::vector<std::filesystem::path>> KeepOneLog(const TopicPartition& partition, const Uuid& topic_id);
  // Forgets a log in an offline log dir, so that CreateNew can make another one. Returns false, and does nothing, if
  // the log is online, or if the next start would refuse the two logs.
  bool ForgetOffline(const TopicPartition& partition);
  bool HasFutureIn(const TopicPartition& partition, const Uuid& directory_id);
  // Makes a future log the partition's log, and deletes the others: the one in this log dir, or else the one that has
  // come furthest. REQUIRES: the partition has a future log, and no current log.
  absl::Status FinishMove(const TopicPartition& partition, const Uuid& directory_id = {});
  absl::StatusOr<std::filesystem::path> SetFutureAside(const TopicPartition& partition);  // REQUIRES: there is one

  // Rewrites the checkpoint files of every log dir from the offsets that the owners of the logs have published, where
  // they changed. Any thread. Calls `published` once per log dir, when it is this call's turn to write there: offsets
  // that were read before another thread lowered them must not be written after its own.
  // A log dir whose disk fails goes offline, which is an error only when none is left. kResourceExhausted: a log dir
  // had no room or no descriptor; its files are as they were.
  // `only`: the one log dir to write to; nullptr: all.
  absl::Status WriteCheckpoints(const std::function<std::vector<LogOffsets>()>& published, LogDirKey only = nullptr);
  absl::Status WriteCheckpoints(const std::vector<LogOffsets>& offsets);

  // Returns the FileIo for other files of this process in a log dir: a disk error takes the log dir offline.
  // REQUIRES: `log_dir` is one of ours and could be opened.
  FileIo& io(const std::filesystem::path& log_dir);

  // Removes the directories that Delete renamed at least file.delete.delay.ms ago. Call it every few seconds or
  // minutes. Blocking, for up to a second per GB.
  void Maintain(Timestamp now);
  // Does the same without blocking the thread, so a large topic may take minutes. Ends early once `go_on` returns
  // false. One call at a time.
  asio::awaitable<void> RemoveDeleted(IoQueue& queue, Timestamp now, std::function<bool()> go_on);

  // Closes every log and log dir, as LogDirectory::Close does. Returns the first error of a log dir that was not
  // offline before. REQUIRES: no other thread uses a log.
  absl::Status Close();

  std::vector<OfflineDirectory> offline_directories() const;
  std::vector<std::filesystem::path> online_directories() const;
  bool any_online() const;
  std::vector<LogDirKey> log_dir_keys() const;                     // of those that could be opened; any thread
  bool IsOffline(const TopicPartition& partition);                 // true: its log dir is offline
  const RecoveryBudget& recovery_budget(LogDirKey log_dir) const;  // any thread
  std::vector<std::string> LoadNotices() const;
  const std::string& cluster_id() const;
  std::vector<Uuid> directory_ids() const;                     // of the log dirs that could be opened
  std::vector<Uuid> offline_directory_ids() const;             // of those that have failed since; any thread
  const LogConfig& log_config() const { return log_config_; }  // for logs that are opened or created
  Clock& clock() const { return *clock_; }
  // Returns the log dir that holds the partition; empty: none does.
  std::filesystem::path log_dir(const TopicPartition& partition);
  Uuid directory_id(const TopicPartition& partition);  // of that log dir; zero: none does

 private:
  LogManager() = default;

  absl::Status OpenAll(FileIo& io, const LogManagerConfig& config);
  absl::Status CheckThatTheyBelongTogether();
  absl::Status FinishMoves();
  absl::Status SetUnsettledFuturesAside(const TopicPartition& partition);
  LogDirectory* OnlineAt(const std::filesystem::path& log_dir);  // nullptr: none
  LogDirectory* DirectoryOf(const TopicPartition& partition);
  std::vector<LogOffsets> OfThoseIn(const LogDirectory& directory, std::vector<LogOffsets> offsets);
  void SetHome(const TopicPartition& partition, LogDirectory* directory);  // nullptr: no log dir holds it now
  LogDirectory* DirectoryOfFuture(const TopicPartition& partition);
  // Deletes the partition's future logs, except the one in `but`; nullptr: all.
  absl::Status DeleteFutures(const TopicPartition& partition, const LogDirectory* but);
  using Placed = std::map<LogDirectory*, std::vector<NewLog>>;  // the logs to create in each log dir
  // Returns the log dir that has a directory of the partition already, else `wish`. Blocking; any thread.
  std::filesystem::path PreferredLogDir(const TopicPartition& partition, const std::filesystem::path& wish) const;
  // Chooses the log dir for a partition that is in none: `wish` if that is one of ours, else the least loaded. nullptr:
  // all are offline. REQUIRES: `wish` comes from PreferredLogDir.
  LogDirectory* PlaceFor(const std::filesystem::path& wish, const Placed& placed);
  LogDirectory* LeastLoaded(const Placed& placed);
  Placed PlaceMissing(const std::vector<NewLog>& wanted);  // REQUIRES: their log dirs come from PreferredLogDir
  void SetHomes(const std::vector<NewLog>& logs, LogDirectory& directory);  // of those that it holds

  LogConfig log_config_;
  Clock* clock_ = nullptr;
  bool leaves_doubts_to_caller_ = false;
  std::vector<std::unique_ptr<LogDirectory>> directories_;  // the ones that could be opened
  std::vector<OfflineDirectory> never_opened_;
  BlockingIoQueue blocking_;
  IoQueue* queue_ = &blocking_;
  // Which log dir holds a partition. The owner's thread changes it under the mutex and reads it without; others read it
  // under the mutex.
  absl::flat_hash_map<TopicPartition, LogDirectory*> homes_;
  std::mutex homes_mutex_;
};

}  // namespace slipstream
