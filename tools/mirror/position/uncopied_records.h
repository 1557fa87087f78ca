// Keeps the records that only the old source of a copy has, after an unplanned failover: in a log dir that `dump`,
// `verify`, `produce` and Kafka's own tools read. There is one for each cluster that had such records, named after its
// id. A later failover adds to it. Unproven records have such log dirs in `unproven`, so that nobody replays them by
// mistake.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "log/base/turn.h"
#include "log/io/threaded_queue.h"
#include "log/log_manager.h"
#include "tools/mirror/position/mirror_position.h"

namespace slipstream {

// The records of a partition that were never copied.
struct UncopiedRange {
  std::string cluster_id;  // of the cluster that has them
  TopicPartition partition;
  std::string other_name;  // of its topic, in the cluster that lacks them
  Uuid topic_id;           // zero: unknown
  Offset start, end;
  std::vector<LostCommit> lost_commits;  // their batches before `start` belong to it too
  // -1: none. Otherwise the range holds unproven records, up to here. Of its later batches only the markers are kept,
  // which end their transactions.
  Offset unproven_to = Offset{-1};
};

// The names that renamed topics have in the cluster that lacks the records, by their names in the log dir.
using OtherTopicNames = std::map<std::string, std::string>;
// Returns the names that differ in this cluster: none if the log dir's records came from it, or no failback has written
// it.
absl::StatusOr<OtherTopicNames> ReadTopicNamesIn(const std::string& cluster_id, const std::filesystem::path& log_dir);

// Returns the cluster from which a failback has saved the log dir's records; nullopt: it is another log dir.
absl::StatusOr<std::optional<std::string>> ReadClusterOfSavedRecords(const std::filesystem::path& log_dir);

struct KeptRecords {
  std::filesystem::path log_dir;
  int64_t records = 0;  // without those of aborted transactions, which the files have too
};

// Used on one thread; calls may overlap.
class UncopiedRecords {
 public:
  // `directory`: where the log dirs are. It is created when it is needed.
  // `io` and `queue` outlive this; nullptr: the system's files, and the disk threads.
  UncopiedRecords(std::filesystem::path directory, FileIo* io, IoQueue* queue)
      : directory_(std::move(directory)),
        io_(io == nullptr ? SystemFileIo() : *io),
        queue_(queue == nullptr ? threads_ : *queue) {}

  // Reads the range and stores its batches as they are, with their offsets. They are durable on return. What an earlier
  // call has stored stays there, and is not stored twice. `reader`: of the cluster that has the records.
  // kFailedPrecondition: they cannot be stored. Other errors are those of PartitionReader; kUnavailable also while a
  // transaction in the range is open, or another process uses the log dir.
  asio::awaitable<absl::StatusOr<KeptRecords>> Keep(PartitionReader& reader, UncopiedRange range);

 private:
  asio::awaitable<absl::StatusOr<KeptRecords>> KeepInOrder(PartitionReader& reader, const UncopiedRange& range);
  absl::StatusOr<LogManager*> Open(const std::filesystem::path& log_dir, const std::string& cluster_id);
  absl::Status NoteOtherName(const std::filesystem::path& log_dir, const UncopiedRange& range);
  absl::Status CloseAll();

  const std::filesystem::path directory_;
  FileIo& io_;
  ThreadedIoQueue threads_;
  IoQueue& queue_;
  Turn turn_;
  int callers_ = 0;  // the log dirs are closed after the last one
  std::map<std::filesystem::path, std::unique_ptr<LogManager>> open_;
  std::map<std::filesystem::path, OtherTopicNames> other_names_;  // of open log dirs
};

}  // namespace slipstream
