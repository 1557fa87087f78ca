// The embedder's calls that read a log, whether this broker leads it, follows it or only has it. Used on a shard's
// thread.
#pragma once

#include <functional>
#include <optional>

#include "broker/broker.h"
#include "broker/logs_turn.h"
#include "embed/replicas/followed_ends.h"
#include "embed/replicas/readable_partitions.h"
#include "embed/replicas/waiting_reads.h"
#include "log/io/disk_threads.h"
#include "slipstream/replicas.h"

namespace slipstream {

// The calls mean what those of Replicas do. Their arguments outlive them.
class ReplicaReads {
 public:
  using Status = Replicas::Status;
  using Look = std::function<void(PartitionLog& log)>;

  // All outlive this.
  ReplicaReads(asio::io_context& io, Broker& broker, ReplicaManager& replicas, LogsTurn logs_turn,
               Replicas::Counters& counters);

  asio::awaitable<Status> Read(const Replicas::ReadRequest& request, Replicas::Fetched& fetched);
  asio::awaitable<Status> FindOffset(const TopicPartition& partition, Timestamp timestamp, int64_t& offset);
  asio::awaitable<Status> Describe(const TopicPartition& partition, Replicas::Stored& stored);
  void StopReaders() { disk_.reset(); }  // after a failure: their reads never return

  // For ChooseReadable. A fetcher thread wakes this one only for followed partitions that are chosen.
  void ReportOnlyChosen(const ReadablePartitions& readable);  // `readable` outlives the shard's thread
  void ResumeReports(const TopicPartition& partition) { replicas_.followed().Watch(partition); }

  // The steps of a read, for ReadAll. It begins with CountWaiting and ends with EndRead. Its topic may be deleted and
  // created again meanwhile, so `topic_id` is what TopicIdOf returned at its start.
  struct Available {
    size_t bytes = 0;
    bool may_grow = false;  // false: waiting is useless
  };
  void CountWaiting(size_t reads) { counters_.waiting_reads += reads; }
  std::optional<Uuid> TopicIdOf(const TopicPartition& partition) const;
  // Returns where to hear of the partition's next change; nullptr: it has no role now. Call it again after each change.
  PartitionWatchers* WatchersOf(const TopicPartition& partition);
  // Finds what a read would return now. `fetched` gets the offsets, but no records.
  asio::awaitable<Status> Measure(const Replicas::ReadRequest& request, std::optional<Uuid> topic_id,
                                  Replicas::Fetched& fetched, Available& available);
  // These do what Measure and ReadWhenReady do, if that succeeds without a file or another thread. Otherwise they
  // return nullopt or false. A partition without new records costs no allocation. `partition`: that of the request.
  std::optional<Available> MeasureAtOnce(const Replicas::ReadRequest& request, const TopicPartition& partition,
                                         const std::optional<Uuid>& topic_id, Replicas::Fetched& fetched);
  bool ReadAtOnce(const Replicas::ReadRequest& request, const TopicPartition& partition,
                  const std::optional<Uuid>& topic_id, Replicas::Fetched& fetched);
  // `also`: sees the log in the state in which the records are found.
  asio::awaitable<Status> ReadWhenReady(const Replicas::ReadRequest& request, std::optional<Uuid> topic_id,
                                        Replicas::Fetched& fetched, const Look* also = nullptr);
  void EndRead(const Replicas::ReadRequest& request, const Status& status, Replicas::Fetched& fetched);
  DelayedOperations& delayed() { return broker_.service().delayed(); }

  // For a Table.
  // Runs `look` on the thread that owns the partition's log; again if it first meets files that need the disk.
  asio::awaitable<Status> LookAt(const TopicPartition& partition, const Look& look);
  LeaderEpoch LeaderEpochOf(const TopicPartition& partition) const;  // -1: it has no role
  bool Leads(const TopicPartition& partition) const;
  bool KnowsEnd(const TopicPartition& partition, Offset high_watermark) const;  // as Fetched::knows_end
  // Returns the last one that a leader has sent to this follower. Searches all followed partitions.
  std::optional<Offset> LeaderHighWatermark(const TopicPartition& partition, LogDirKey log_dir) const;

 private:
  // Where the records of a read lie.
  struct Located {
    Status status;
    LogSlice slice;
    uint64_t truncations = 0;  // of the log at that time
    bool must_wait = false;    // for more records
    bool is_loaded = false;    // the caller has them, or they are in the page cache for its region
  };

  asio::awaitable<KafkaError> TryToLookAt(const TopicPartition& partition, const Look& look);
  bool HasRole(const TopicPartition& partition) const;  // or is on its way to one
  KafkaError CheckRole(const Replicas::ReadRequest& request, const TopicPartition& partition) const;
  // Returns kNotLeader if this replica has no role, and lacks what the request wants.
  Status CheckLackOfRecords(const TopicPartition& partition, const Located& located, const Replicas::Fetched& fetched,
                            bool wants_to_wait) const;
  // These succeed if a led partition has enough records for the request among its recent batches.
  std::optional<RecentBatches::Copy> FindInMemory(const Replicas::ReadRequest& request, const TopicPartition& partition,
                                                  const std::optional<Uuid>& topic_id, Replicas::Fetched& fetched);
  bool ReadFromMemory(const Replicas::ReadRequest& request, const TopicPartition& partition,
                      const std::optional<Uuid>& topic_id, Replicas::Fetched& fetched);
  static Located FindSlice(PartitionLog& log, const Replicas::ReadRequest& request, Replicas::Fetched& fetched);
  static Located Locate(PartitionLog& log, const Replicas::ReadRequest& request, bool may_wait,
                        Replicas::Fetched& fetched);

  asio::io_context& io_;
  Broker& broker_;
  ReplicaManager& replicas_;
  const LogsTurn logs_turn_;
  Replicas::Counters& counters_;
  WaitingReads waiting_;
  FollowedEnds followed_ends_;
  std::optional<DiskThreads> disk_;  // for records that are not in the page cache, or are many; starts with the first
};

}  // namespace slipstream
