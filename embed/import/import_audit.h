// Asks the source again before an import says that it is caught up. The embedder's storage cannot be asked, so the
// positions of the deliveries stand for the copy.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "audit/facts.h"
#include "embed/import/import_settings.h"
#include "embed/import/imported_partition.h"
#include "fetcher/source/subscription.h"

namespace slipstream {

// Used on one thread.
class ImportAudit {
 public:
  using Partitions = std::map<TopicPartition, ImportedPartition>;

  // All outlive this. `has_reached_goal`: each partition was delivered up to its first high watermark.
  ImportAudit(TaskGroup& owner, const ImportConfig& config, Subscription& source, const Partitions& partitions,
              NoticeReporter& reporter, std::function<bool()> has_reached_goal);

  // Begins an audit, unless one runs, or one has failed within the last second.
  void Begin();
  uint64_t ended() const { return ended_; }                 // counts the audits
  const absl::Status& verdict() const { return verdict_; }  // of the last one; an error before the first

 private:
  asio::awaitable<void> Run();
  std::vector<TopicFacts> ListTopics() const;

  TaskGroup tasks_;
  const ImportConfig& config_;
  Subscription& source_;
  const Partitions& partitions_;
  NoticeReporter& reporter_;
  const std::function<bool()> has_reached_goal_;
  InterruptibleSleep pause_;
  bool is_running_ = false;
  uint64_t ended_ = 0;
  absl::Status verdict_ = absl::UnknownError("the source has not confirmed it yet");
};

}  // namespace slipstream
