// A Follower without log dirs: finds the partitions of its topics, keeps them assigned, and says what goes wrong.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "embed/import/batch_intake.h"
#include "fetcher/client/leaderless_watch.h"
#include "fetcher/client/missing_topics.h"
#include "fetcher/follow/login_watch.h"
#include "fetcher/partition_snapshot.h"
#include "session/cluster_client.h"

namespace slipstream {

// Used on the thread of `io`, where `deliver` and `notice` are called too.
class TopicImport {
 public:
  TopicImport(asio::io_context& io, ImportConfig config, ImportPositions positions,
              std::function<void(BatchDelivery)> deliver, const NoticeReporter::Sink& notice);

  // Runs until Stop. kOutOfRange: gap.policy has stopped a partition.
  asio::awaitable<absl::Status> Run();
  void Stop();

  // Returns true if there are partitions, and each was delivered up to where it ended in its first response.
  bool CaughtUp() const;
  absl::Status FirstGap() const;                              // OK: gap.policy has stopped no partition
  std::vector<PartitionSnapshot> PartitionSnapshots() const;  // by name

 private:
  class MarksInPositions;
  using Step = ImportedPartition::Step;

  TombstoneWatch::Options TombstoneOptions(const NoticeReporter::Sink& notice);
  asio::awaitable<absl::Status> Refresh();
  void RefreshSoon();
  void RemoveDeleted();
  absl::Status AddNew();
  absl::Status ExplainMisses();
  void Assign(ImportedPartition& partition);
  asio::awaitable<void> ReportTroubles();  // each second, until Stop
  void ReportTrouble(ImportedPartition& partition);

  asio::io_context& io_;
  const ImportConfig config_;
  ImportPositions waiting_;  // of partitions that the source has not listed yet, or has deleted
  std::map<TopicPartition, ImportedPartition> partitions_;
  NoticeReporter reporter_;
  LoginWatch login_;
  ClusterClient cluster_;
  MissingTopics missing_;
  LeaderlessWatch leaderless_;
  TombstoneWatch tombstones_;
  BatchIntake intake_;
  InterruptibleSleep refresh_pause_, report_pause_;
  std::optional<absl::StatusCode> reported_failure_;  // of the refreshes since the last good one
  bool has_trouble_ = false, has_explained_ = false, stopped_ = false;
};

}  // namespace slipstream
