// The path of the records through a link: from a fetch response to the log that this broker leads.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "fetcher/client/consumer.h"
#include "fetcher/client/tombstone_watch.h"
#include "fetcher/wait_clock.h"
#include "log/base/task_group.h"
#include "tools/link/records/linked_log.h"
#include "tools/link/records/linked_partitions.h"
#include "tools/link/records/slow_followers.h"
#include "tools/mirror/records/held_response.h"

namespace slipstream {

// Used on the thread of the catalog.
class RecordPath final : private Consumer::Events {
 public:
  // All outlive this. The owner of `source` refreshes it soon after `on_metadata_needed`.
  RecordPath(TaskGroup& tasks, const MirrorConfig& config, const ClusterMetadata& source,
             const CopyLeadership& leadership, LinkedPartitions& partitions, LinkedLogWriter writer,
             TombstoneWatch& tombstones, const std::function<void(const FollowNotice&)>& notice,
             std::function<void()> on_metadata_needed);

  // Fetches the partition from its present leader. Call it again after each refresh of the metadata.
  void Fetch(LinkedPartition& partition) { consumer_.Assign(partition.copy.cursor); }
  // Returns true if the log has records that the source has deleted, and is known to be a copy.
  bool HasDeletedRecords(const LinkedPartition& partition) const;
  // Takes what was received to the log, and deletes there what the source has deleted; unless that runs already.
  void StartAppending(LinkedPartition& partition);
  LinkedLogWriter& writer() { return writer_; }
  asio::awaitable<void> WaitForFetches() { return consumer_.WaitForEnd(); }  // after the tasks were cancelled

 private:
  void OnRecords(Cursor& cursor, const PartitionData& data, const ResponseMemory& memory) override;
  void OnEvent(Cursor& cursor, const ReadEvent& event) override;
  void OnMetadataNeeded() override { on_metadata_needed_(); }
  void OnHeldBack(const std::string& line) override;
  std::optional<FilePosition> PlaceOfRecords(const Cursor& cursor) override;
  asio::awaitable<void> WaitForRoom(size_t bytes) override;
  // Compares the batches that the log has already, and queues the others.
  absl::Status TakeBatches(LinkedPartition& partition, ByteSpan batches, const std::shared_ptr<void>& frame);
  void Queue(LinkedPartition& partition, ByteSpan batches, const std::shared_ptr<void>& frame);
  asio::awaitable<void> FreeRoom();
  void LookForSlowFollowers();
  asio::awaitable<void> AppendReceived(LinkedPartition& partition);
  asio::awaitable<absl::Status> AppendNext(LinkedPartition& partition, LinkedPartition::Received next);

  TaskGroup tasks_;
  const MirrorConfig& config_;
  const CopyLeadership& leadership_;
  LinkedPartitions& partitions_;
  LinkedLogWriter writer_;
  TombstoneWatch& tombstones_;
  const std::function<void(const FollowNotice&)>& notice_;
  const std::function<void()> on_metadata_needed_;
  Consumer consumer_;
  InterruptibleSleep room_pause_;
  std::shared_ptr<HeldBytes> in_memory_;  // until the log has the records, and followers have taken the large ones
  SlowFollowers followers_;
  std::shared_ptr<std::set<BrokerId>> slow_ = std::make_shared<std::set<BrokerId>>();  // the partitions share it
  WaitClock* const disk_clock_ = WaitClockOf(WaitCause::kDisk);
  bool is_freeing_room_ = false;
};

}  // namespace slipstream
