// Audits `follow`: the source against the files in the log dirs. It asks nothing of the fetcher threads.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "audit/audit_report.h"
#include "audit/audited_cluster.h"
#include "fetcher/topic_follower.h"
#include "tools/backup/read/partition_files.h"
#include "tools/common/copy_excuses.h"

namespace slipstream {

// Used on the control thread, one audit at a time.
class FollowAudit {
 public:
  // All outlive this. Cancelling `owner` ends calls. REQUIRES: the follower does not run yet.
  FollowAudit(TaskGroup& owner, const FollowConfig& config, LogManager& logs, TopicFollower& follower);

  // Writes the excuses into the log dirs, once. Call it when the follower has started.
  void StoreExcuses();
  // Returns nullopt while the follower starts, and for up to a minute while it catches up: where a broker limits
  // connections, the fetchers get theirs first.
  asio::awaitable<std::optional<AuditReport>> AuditRunning();
  // Waits until the follower is caught up with all that the source lists. False: cancelled, or the follower has ended.
  asio::awaitable<bool> AwaitGoal();
  // REQUIRES: AwaitGoal was true, and the follower has ended since.
  asio::awaitable<AuditReport> AuditAtEnd();

 private:
  // Offsets within the log that no segment has. Compaction at the source leaves such holes too.
  struct Hole {
    TopicFacts* topic;
    int32_t partition;
    OffsetRange offsets;
  };

  asio::awaitable<bool> AwaitCaughtUp();
  void NoteListedPartitions();
  // Returns true if the source got all records of the partition after the run had looked for the last time.
  bool LiesBeyondGoal(const TopicPartition& partition) const;
  asio::awaitable<AuditReport> Audit(Promise promise);
  void AddPartition(const TopicPartition& partition, const PartitionSnapshot* snapshot, Promise promise,
                    TopicFacts& topic, std::vector<Hole>& holes);
  ExpectedCopy ExpectedCopyFor(const TopicPartition& partition, const PartitionSnapshot* snapshot,
                               LogEnds on_disk) const;
  // Returns the holes in which the source has records.
  asio::awaitable<std::vector<Hole>> FindLostAmong(std::vector<Hole> holes, AuditedCluster& source);

  TaskGroup tasks_;
  const FollowConfig& config_;
  LogManager& logs_;
  TopicFollower& follower_;
  InterruptibleSleep pause_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  const TopicPatterns accepted_keys_ = *TopicPatterns::Parse(config_.accept_keys);
  CopyExcuses excuses_;
  bool are_excuses_stored_ = false;
  std::map<TopicPartition, Offset> compacted_to_;   // by earlier runs
  std::map<TopicPartition, PartitionFiles> files_;  // at the last audit
  absl::Status topics_listed_;
  std::map<std::string, size_t> listed_partitions_;  // how many each topic had at the last look; 0: unknown
};

}  // namespace slipstream
