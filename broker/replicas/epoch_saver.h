// Saves the leader epochs of many logs with few syncs. An fsync per file would cost milliseconds each, and clients wait
// for their leaders meanwhile.
#pragma once

#include <absl/status/status.h>

#include <boost/asio/thread_pool.hpp>

#include <optional>
#include <vector>

#include "log/base/asio.h"
#include "log/log_manager.h"

namespace slipstream {

class EpochSaver {
 public:
  // `logs` outlives this.
  explicit EpochSaver(LogManager& logs) : logs_(logs) {}

  // Saves what LeaderEpochCache::NoteToBeSaved has noted in the logs. Returns a status for each, in their order.
  // Works on a thread of its own: that may take seconds, as a sync of a file system waits for other data too.
  // REQUIRES: the caller has the files_turn of the logs, and nothing is appended to them.
  asio::awaitable<std::vector<absl::Status>> Save(std::vector<PartitionLog*> logs);

 private:
  asio::awaitable<absl::Status> SaveIn(std::filesystem::path log_dir, std::vector<LeaderEpochCache*> caches);

  LogManager& logs_;
  std::optional<asio::thread_pool> thread_;  // started when it is needed
};

}  // namespace slipstream
