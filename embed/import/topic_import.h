// A Follower without log dirs: finds the partitions of its topics, keeps them assigned, and says what goes wrong.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "embed/import/batch_intake.h"
#include "embed/import/import_audit.h"
#include "fetcher/partition_snapshot.h"
#include "fetcher/source/subscription.h"

namespace slipstream {

// Used on the thread of `io`, where `deliver` and `notice` are called too.
class TopicImport final : private Subscription::Events {
 public:
  TopicImport(asio::io_context& io, ImportConfig config, ImportPositions positions,
              std::function<void(BatchDelivery)> deliver, const NoticeReporter::Sink& notice);

  // Runs until Stop. kOutOfRange: gap.policy has stopped a partition.
  asio::awaitable<absl::Status> Run();
  void Stop() { tasks_.Cancel(); }

  // Returns true if there are partitions, and each was delivered up to the high watermark of its first response.
  // That is only what the import remembers: audit() asks the source.
  bool HasReachedGoal() const;
  ImportAudit& audit() { return audit_; }
  Subscription& source() { return source_; }
  // Describes the first open transaction that holds a partition back from its goal; "": there is none.
  std::string DescribeOpenTransaction() const;
  // Returns kOutOfRange if the goal is out of reach: after FirstGap, or if a topic was deleted before it was delivered.
  absl::Status FirstLoss() const;
  std::vector<PartitionSnapshot> PartitionSnapshots() const;  // by name

 private:
  class MarksInPositions;
  using Step = ImportedPartition::Step;
  using Partitions = ImportAudit::Partitions;

  absl::Status FirstGap() const;  // OK: gap.policy has stopped no partition
  TombstoneWatch::Options TombstoneOptions(const NoticeReporter::Sink& notice);
  asio::awaitable<absl::Status> OnRefresh(const SourceUpdate& update) override;
  bool IsRead(const TopicPartition& partition) const override { return partitions_.contains(partition); }
  void TakeListed(const std::string& topic);
  void AddForbidden(const std::string& topic);  // as far as there are positions
  void RemoveDeleted(const std::string& topic);
  void Add(const TopicPartition& name, const Uuid& topic_id);  // unless it is there
  Partitions::iterator Remove(Partitions::iterator entry);     // keeps its position; returns the next one
  void Assign(ImportedPartition& partition);
  asio::awaitable<void> ReportTroubles();  // each second, until Stop
  void ReportTrouble(ImportedPartition& partition);

  TaskGroup tasks_;
  const ImportConfig config_;
  ImportPositions waiting_;  // of partitions that the source has not listed yet, or has deleted
  Partitions partitions_;
  NoticeReporter reporter_;
  Subscription source_;
  TombstoneWatch tombstones_;
  BatchIntake intake_;
  ImportAudit audit_;
  InterruptibleSleep report_pause_;
  absl::Status deleted_too_early_;
  std::optional<absl::StatusCode> reported_failure_;  // of the refreshes since the last good one
};

}  // namespace slipstream
