// Translates offsets of the source that a program keeps outside Kafka, by the checkpoints that mirrors have left in the
// target. It only reads, and needs no running mirror.
#pragma once

#include <chrono>
#include <map>
#include <optional>

#include "tools/mirror/groups/target_place.h"
#include "tools/mirror/mirror_clusters.h"
#include "tools/mirror/position/checkpoint_store.h"
#include "tools/mirror/topics/topic_origins.h"

namespace slipstream {

// Used on one thread.
class OffsetTranslator {
 public:
  using Offsets = std::map<TopicPartition, Offset>;
  using Places = std::map<TopicPartition, absl::StatusOr<TargetPlace>>;  // by the source's names

  // Uses the clusters and the names of `config`. Without brokers of the source only the checkpoints count. `notice`
  // hears of records that the target lacks. Both outlive this.
  OffsetTranslator(asio::io_context& io, const MirrorConfig& config, const MirrorNotices& notice);

  asio::awaitable<absl::Status> Open();
  // Waits up to `patience` for leaders, and for a mirror that has not reached the offset yet.
  asio::awaitable<Places> Translate(Offsets offsets, std::chrono::milliseconds patience);
  void Close();

 private:
  bool has_source() const { return !config_.source.bootstrap.empty(); }
  asio::awaitable<absl::Status> ReadCheckpoints();
  absl::StatusOr<const MirrorCheckpoint*> CheckpointOf(const TopicPartition& name, const TopicPartition& copy) const;
  asio::awaitable<absl::StatusOr<TargetPlace>> PlaceOf(TopicPartition name, Offset offset);
  asio::awaitable<absl::Status> ExplainUncopied(TopicPartition name, Offset offset, Offset copied_to);
  // Moves a place to the target's log start, if its records are deleted.
  asio::awaitable<absl::StatusOr<TargetPlace>> FitIntoLog(TopicPartition copy, TargetPlace place);

  const MirrorConfig& config_;
  const MirrorNotices& notice_;
  ClusterClient source_, target_;
  Admin target_groups_;
  PartitionReader source_records_, target_records_;
  std::multimap<TopicPartition, MirrorCheckpoint> checkpoints_;  // one of each source that was copied there
  NotesByTopic topic_notes_;
};

}  // namespace slipstream
