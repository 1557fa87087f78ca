// Keeps the records that only the old source of a copy has, after an unplanned failover: in a log dir that `dump`,
// `verify`, `produce` and Kafka's own tools read. There is one for each cluster that had such records, named after its
// id. A later failover adds to it.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>

#include "fetcher/client/partition_reader.h"
#include "log/append_turn.h"
#include "log/io/threaded_queue.h"
#include "log/log_manager.h"

namespace slipstream {

// The records of a partition that were never copied.
struct UncopiedRange {
  std::string cluster_id;  // of the cluster that has them
  TopicPartition partition;
  Uuid topic_id;  // zero: unknown
  Offset start, end;
};

struct KeptRecords {
  std::filesystem::path log_dir;
  int64_t records = 0;  // without those of aborted transactions, which the files have too
};

// Used on one thread; calls may overlap.
class UncopiedRecords {
 public:
  // `directory`: where the log dirs are. It is created when it is needed.
  explicit UncopiedRecords(std::filesystem::path directory) : directory_(std::move(directory)) {}

  // Reads the range and stores its batches as they are, with their offsets. They are durable on return. What an earlier
  // call has stored stays there, and is not stored twice. `reader`: of the cluster that has the records.
  // kFailedPrecondition: they cannot be stored. Other errors are those of PartitionReader; kUnavailable also while a
  // transaction in the range is open, or another process uses the log dir.
  asio::awaitable<absl::StatusOr<KeptRecords>> Keep(PartitionReader& reader, UncopiedRange range);

 private:
  asio::awaitable<absl::StatusOr<KeptRecords>> KeepInOrder(PartitionReader& reader, const UncopiedRange& range);
  absl::StatusOr<LogManager*> Open(const std::filesystem::path& log_dir, const std::string& cluster_id);
  absl::Status CloseAll();

  const std::filesystem::path directory_;
  ThreadedIoQueue queue_;
  AppendTurn turn_;
  int callers_ = 0;  // the log dirs are closed after the last one
  std::map<std::filesystem::path, std::unique_ptr<LogManager>> open_;
};

}  // namespace slipstream
