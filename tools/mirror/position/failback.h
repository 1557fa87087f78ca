// After a failover the old source becomes the target. Finds where it continues, and keeps the records that only it has.
// A deleted topic that comes back from the target, or from a backup, is a failback too.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "fetcher/client/partition_reader.h"
#include "session/admin/admin.h"
#include "tools/mirror/mirror_clusters.h"
#include "tools/mirror/mirrored_partition.h"
#include "tools/mirror/position/checkpoint_store.h"
#include "tools/mirror/position/mirror_position.h"
#include "tools/mirror/position/restore_notes.h"
#include "tools/mirror/position/restored_position.h"
#include "tools/mirror/position/uncopied_records.h"

namespace slipstream {

struct MirrorReaders {
  PartitionReader source, target;
};

// Used on one thread; calls may overlap.
class Failback {
 public:
  // All outlive this.
  Failback(TaskGroup& owner, const MirrorConfig& config, const MirrorClusters& clusters, MirrorReaders& readers,
           const MirrorNotices& notice);

  // `own`: this direction's checkpoint. Returns nullopt unless a mirror in the other direction has copied the partition
  // later.
  asio::awaitable<ProvenPosition> LookUp(const MirroredPartition& partition, std::optional<MirrorCheckpoint> own);
  // Returns the same verdict without reading a log: a note that names the checkpoint of that mirror.
  asio::awaitable<absl::StatusOr<std::optional<FailbackNote>>> FindReplaced(const MirroredPartition& partition,
                                                                            std::optional<MirrorCheckpoint> own);
  // For logs without a common record. Returns nullopt unless a mirror in the other direction has copied the topic, but
  // has not seen this partition: it was added just before the failover.
  asio::awaitable<ProvenPosition> LookUpNeverCopied(const MirroredPartition& partition);
  // `noted` is about a topic that the source has deleted. Returns nullopt unless notes prove that the source's present
  // topic has begun with that topic's records: from a mirror in the other direction, or from a restore.
  // Equal records alone prove nothing here, because an application may have written them again.
  asio::awaitable<ProvenPosition> LookUpReturned(const MirroredPartition& partition, MirrorCheckpoint noted);
  // Returns nullopt unless a restore has written the target's records, from a backup of the source's topic or of its
  // deleted original.
  asio::awaitable<ProvenPosition> LookUpRestored(const MirroredPartition& partition);
  // Returns nullopt unless both logs have the same batches at the same offsets, as after a link.
  asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> LookUpAfterLink(const MirroredPartition& partition);
  // Stores the records that only the target has, and apart from them the unproven ones. Nothing may be copied after
  // them before.
  asio::awaitable<absl::Status> KeepUncopied(const MirroredPartition& partition, MirrorPosition position);
  bool lacks_checkpoints() const { return opposite_checkpoints_.is_refused(); }
  void ReadAgain() {  // the checkpoints of a mirror in the other direction
    if (opposite_read_.ok()) opposite_read_ = absl::UnavailableError("they may have changed");
  }
  void ReadNoNotes() { reads_notes_ = false; }  // for a source that is known to have none

 private:
  asio::awaitable<absl::Status> ReadOppositeCheckpoints();  // calls that overlap share one read
  const MirrorCheckpoint* FindOpposite(const MirroredPartition& partition, int32_t index) const;  // of both topics
  asio::awaitable<ProvenPosition> FindReturned(const MirroredPartition& partition, const MirrorCheckpoint& noted);
  asio::awaitable<bool> MayBeCompacted(std::string topic);                    // of the source; true if it does not say
  void ReportWait(const TopicPartition& partition, const absl::Status& why);  // once
  // Fails if the target's log no longer ends with the range.
  asio::awaitable<absl::StatusOr<KeptRecords>> Keep(TopicPartition source, UncopiedRange range);

  const MirrorConfig& config_;
  const MirrorClusters& clusters_;
  MirrorReaders& readers_;
  const MirrorNotices& notice_;
  const MirrorNotices no_notice_ = [](const FollowNotice&) {};
  Admin source_;
  std::map<std::string, bool> are_compacted_;  // the source's topics
  CheckpointStore opposite_checkpoints_;  // those of a mirror from the target to the source, which lie in the source
  absl::Status opposite_read_ = absl::UnavailableError("they were not read yet");  // the result of the last read
  bool is_reading_ = false, reads_notes_ = true;
  AsyncEvent read_ended_;
  RestoreNotes source_restores_, target_restores_;
  UncopiedRecords uncopied_;
  std::set<std::string> reported_;
};

}  // namespace slipstream
