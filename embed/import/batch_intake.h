// Turns the responses and events of a Consumer into deliveries, and moves each position past them.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "embed/import/delivery_memory.h"
#include "embed/import/import_settings.h"
#include "embed/import/imported_partition.h"
#include "fetcher/client/tombstone_watch.h"
#include "fetcher/follow/notice_reporter.h"

namespace slipstream {

// Used on one thread.
class BatchIntake : private Consumer::Events {
 public:
  // Both references outlive the intake.
  struct Sinks {
    std::function<void(BatchDelivery)> deliver;
    std::function<void()> on_trouble;  // the owner refreshes the metadata, and calls Assign again
    NoticeReporter& reporter;
    TombstoneWatch& tombstones;
  };

  // `config` and `source` outlive this.
  BatchIntake(asio::io_context& io, const ImportConfig& config, const ClusterMetadata& source, Sinks sinks);

  // Begins at the partition's position, or again after its topic has got this id. Notices a topic that is another one.
  void Begin(ImportedPartition& partition, const Uuid& topic_id);
  // Returns false if the partition has no leader.
  bool Assign(ImportedPartition& partition) { return consumer_.Assign(partition.cursor); }
  void DeliverPosition(const ImportedPartition& partition) { Deliver(partition, {}); }
  bool waits_for_embedder() const { return memory_.is_full(); }

  void Close();
  asio::awaitable<void> WaitForEnd() { return consumer_.WaitForEnd(); }

 private:
  using Step = ImportedPartition::Step;

  void OnRecords(Cursor& cursor, const PartitionData& data, const ResponseMemory& memory) override;
  void OnEvent(Cursor& cursor, const ReadEvent& event) override;
  void OnMetadataNeeded() override { sinks_.on_trouble(); }
  void OnHeldBack(const std::string& line) override;
  asio::awaitable<void> WaitForRoom(size_t /*bytes*/) override { return memory_.WaitForRoom(); }

  static void Seek(ImportedPartition& partition);
  void Compare(ImportedPartition& partition, const PartitionData& data);
  void EndComparing(ImportedPartition& partition, Sameness sameness);
  // Delivers the batches up to the first damaged one, and returns the error about that.
  absl::Status TakeBatches(ImportedPartition& partition, const PartitionData& data, const ResponseMemory& memory);
  void DeliverBatches(const ImportedPartition& partition, ByteSpan batches, const ResponseMemory* memory);
  void Deliver(const ImportedPartition& partition, BatchDelivery delivery);

  void OnOutOfRange(ImportedPartition& partition, Offset log_start);
  void OnDiverged(ImportedPartition& partition, const EpochEndOffset& leader);
  void Truncate(ImportedPartition& partition, const EpochEndOffset& leader);
  void OnReplaced(ImportedPartition& partition, const std::string& detail);
  // Reports a loss. Returns false if gap.policy has stopped the partition.
  bool MayContinue(ImportedPartition& partition, const std::string& what, const std::string& detail,
                   const std::optional<OffsetRange>& offsets);
  void Fail(ImportedPartition& partition, const absl::Status& why);
  void EndTrouble(ImportedPartition& partition);

  const ImportConfig& config_;
  const std::string cluster_tag_;
  const Sinks sinks_;
  DeliveryMemory memory_;
  // The deliveries of one response share its frame.
  const void* held_frame_ = nullptr;
  std::weak_ptr<const void> held_;
  Consumer consumer_;
};

}  // namespace slipstream
