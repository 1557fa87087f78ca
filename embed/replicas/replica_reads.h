// The embedder's calls that read a log, whether this broker leads it, follows it or only has it. Used on a shard's
// thread.
#pragma once

#include <functional>
#include <optional>

#include "broker/broker.h"
#include "broker/logs_turn.h"
#include "embed/replicas/waiting_reads.h"
#include "log/worker_pool.h"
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

 private:
  // Where the records of a read lie.
  struct Located {
    Status status;
    LogSlice slice;
    uint64_t truncations = 0;  // of the log at that time
    bool must_wait = false;    // for more records
    bool is_loaded = false;    // the caller has them, or they are in the page cache for its region
  };

  // Runs `look` on the thread that owns the partition's log; again if it first meets files that need the disk.
  asio::awaitable<Status> LookAt(const TopicPartition& partition, const Look& look);
  asio::awaitable<KafkaError> TryToLookAt(const TopicPartition& partition, const Look& look);
  bool HasRole(const TopicPartition& partition) const;  // or is on its way to one
  KafkaError CheckRole(const Replicas::ReadRequest& request, const TopicPartition& partition) const;
  // Returns true if a led partition has enough records for the request among its recent batches.
  bool ReadFromMemory(const Replicas::ReadRequest& request, const TopicPartition& partition,
                      const std::optional<Uuid>& topic_id, Replicas::Fetched& fetched);
  asio::awaitable<Status> ReadWhenReady(const Replicas::ReadRequest& request, Replicas::Fetched& fetched);
  static Located Locate(PartitionLog& log, const Replicas::ReadRequest& request, bool may_wait,
                        Replicas::Fetched& fetched);

  asio::io_context& io_;
  Broker& broker_;
  ReplicaManager& replicas_;
  const LogsTurn logs_turn_;
  Replicas::Counters& counters_;
  WaitingReads waiting_;
  std::optional<WorkerPool> disk_;  // for records that are not in the page cache, or are many; starts with the first
};

}  // namespace slipstream
