// The threads of a broker beside that of its partitions: network threads, and a writer for each log dir.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <set>

#include "broker/broker.h"
#include "log/io/log_writer.h"
#include "session/server/network_threads.h"
#include "session/server/produce_room.h"

namespace slipstream {

// Used on the thread of the partitions.
class BrokerThreads {
 public:
  // Routes the files of `logs` from `queue` to their writers. `queue` outlives this.
  BrokerThreads(const BrokerConfig& config, const LogManager& logs, IoQueue& queue, const Broker::Notice& notice);
  ~BrokerThreads();
  BrokerThreads(const BrokerThreads&) = delete;
  BrokerThreads& operator=(const BrokerThreads&) = delete;

  void ShareWith(ServerConfig& listener) const;
  // Gives a notice when the writer of a log dir begins to hang, and when it works again.
  // Runs until `tasks` are cancelled.
  asio::awaitable<void> WatchStalls(TaskGroup& tasks, Clock& clock);

 private:
  void ReportStalls();
  IoQueue& QueueFor(LogDirKey log_dir);

  IoQueue& queue_;
  const Broker::Notice notice_;
  std::map<LogDirKey, std::filesystem::path> paths_;
  std::set<LogDirKey> stalled_;              // as reported last
  std::shared_ptr<NetworkThreads> network_;  // nullptr: this thread serves all connections
  std::shared_ptr<ProduceRoom> produce_room_;
  std::map<LogDirKey, LogWriter> writers_;  // empty: this thread writes
};

}  // namespace slipstream
