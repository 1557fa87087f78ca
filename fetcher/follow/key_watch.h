// Gives a TombstoneWatch (fetcher/client) what it needs to know about a follower's copies.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "fetcher/follow/copy_progress.h"
#include "fetcher/follow/notice_reporter.h"
#include "fetcher/follow_config.h"
#include "log/log_manager.h"

namespace slipstream {

class TombstoneWatch;

// Used on the control thread, except for OnHole.
class KeyWatch {
 public:
  // All arguments outlive it. REQUIRES: `config` is valid.
  KeyWatch(asio::io_context& io, const FollowConfig& config, const ClusterMetadata& source, const LogManager& logs,
           const CopyProgress& progress, NoticeReporter& reporter);
  ~KeyWatch();

  asio::awaitable<void> Run();  // until Finish
  asio::awaitable<void> Finish();

  void OnNewCopy(const TopicPartition& partition);
  void OnHole(const TopicPartition& partition, int64_t open_producer);  // on any thread
  void Mark(std::vector<PartitionSnapshot>& snapshots) const;           // sets keys_in_doubt

 private:
  asio::io_context& io_;
  std::unique_ptr<TombstoneWatch> watch_;
  std::atomic<int> holes_on_their_way_ = 0;  // to the control thread
  bool has_seen_holes_ = false;
};

}  // namespace slipstream
