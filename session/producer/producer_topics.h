// The topics that a producer writes to: their partitions as the cluster has them, and a queue for each.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "session/client/cluster_metadata.h"
#include "session/producer/partitioner.h"
#include "session/producer/record_queue.h"

namespace slipstream {

// Any thread.
class ProducerTopics {
 public:
  struct Options {
    BatchOptions batch;
    size_t batch_bytes = 16'384;  // after this many, records without a key go to another partition
    bool ignore_keys = false;     // choose partitions as if there were none
  };

  // `on_new_topic`: metadata is needed for a topic that Names did not have before.
  ProducerTopics(Options options, std::function<void()> on_new_topic);

  // Returns the queue for the record. Waits until the topic's partitions are known. kUnavailable: they are not by
  // `deadline`; the message has the last failure. kInvalidArgument: no such partition. kPermissionDenied. kCancelled:
  // closed.
  absl::StatusOr<RecordQueue*> QueueFor(const ProducerRecord& record, size_t bytes,
                                        std::chrono::steady_clock::time_point deadline);
  // The record needs a new batch. Returns the queue in whose partition it should begin: `queue` itself, or, for a
  // record that may go anywhere, another one from time to time.
  RecordQueue* QueueForNewBatch(const ProducerRecord& record, size_t bytes, RecordQueue* queue);
  absl::StatusOr<int32_t> PartitionCount(const std::string& topic, std::chrono::steady_clock::time_point deadline);

  std::vector<std::string> Names() const;
  // Returns kNotFound if the cluster does not have a topic, or not yet.
  absl::Status Update(const ClusterMetadata& metadata);
  // Metadata could not be fetched; waiting callers go on waiting.
  void NoteFailure(const absl::Status& why);
  // Ends all waits, and later calls at once, with this error.
  void Close(const absl::Status& why);

 private:
  struct Topic {
    KafkaError error = KafkaError::kNone;
    std::vector<std::unique_ptr<RecordQueue>> queues;  // by partition; empty: not known yet
    std::vector<int32_t> with_leader;
    StickyPartition sticky;
  };

  // Returns the topic once its partitions are known.
  absl::StatusOr<Topic*> Wait(std::unique_lock<std::mutex>& lock, const std::string& name,
                              std::chrono::steady_clock::time_point deadline);
  bool MayGoAnywhere(const ProducerRecord& record) const {
    return !record.partition && (!record.key || options_.ignore_keys);
  }

  const Options options_;
  const std::function<void()> on_new_topic_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  absl::flat_hash_map<std::string, std::unique_ptr<Topic>> topics_;
  absl::Status last_failure_;
  absl::Status closed_;  // OK: open
};

}  // namespace slipstream
