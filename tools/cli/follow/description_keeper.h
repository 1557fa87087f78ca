// Keeps the source's topic settings and groups in the log dir of `follow`, for `hand-over`.
#pragma once

#include <absl/status/status.h>

#include <string>
#include <vector>

#include "broker/description/source_describer.h"
#include "fetcher/follow_config.h"
#include "log/log_manager.h"
#include "session/client/cluster_client.h"

namespace slipstream {

// Used on the control thread.
class DescriptionKeeper {
 public:
  // `logs` outlives this.
  DescriptionKeeper(asio::io_context& io, const FollowConfig& config, LogManager& logs)
      : logs_(logs),
        cluster_(io, config.bootstrap, config.client),
        describer_(io, config.client, cluster_.metadata()),
        sleep_(io.get_executor()),
        time_limit_(io) {}

  // Updates the file every minute, until Close.
  asio::awaitable<void> UpdateRegularly();
  // Updates it now, within ten seconds. No call may follow.
  asio::awaitable<absl::Status> UpdateOnce();
  // Ends a running call with kCancelled.
  void Close();

 private:
  // Asks the source about the topics in the log dirs, and writes the file if something has changed. What the source
  // does not tell stays as it was, and so does all that concerns topics which it does not have any more.
  asio::awaitable<absl::Status> Update();
  // Returns the copied topics that the source still has, and gives each its entry in `source`.
  std::vector<std::string> NoteTopics(SourceDescription& source);

  LogManager& logs_;
  ClusterClient cluster_;
  SourceDescriber describer_;
  InterruptibleSleep sleep_;
  asio::steady_timer time_limit_;
  bool closed_ = false, timed_out_ = false;
};

}  // namespace slipstream
