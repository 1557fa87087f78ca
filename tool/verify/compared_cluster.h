// A cluster as `verify` reads it: it waits for leaders, and notices a topic that is replaced meanwhile.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "session/cluster_client.h"

namespace slipstream {

// Used on one thread, one call at a time. Errors do not name the partition.
class ComparedCluster {
 public:
  struct Fetched {
    FetchExchange exchange;
    const PartitionData* data = nullptr;  // in `exchange`
    Offset next;                          // after the last whole batch
  };

  // `name`: such as "first cluster", for messages.
  ComparedCluster(asio::io_context& io, std::vector<Endpoint> bootstrap, const ClientConfig& config, std::string name,
                  ReadMode mode);

  // Errors carry ExitCode::kCannotStart.
  asio::awaitable<absl::Status> Open();
  const ClusterMetadata& metadata() const { return cluster_.metadata(); }
  bool online() const { return online_; }  // at the last request for metadata; for any thread

  // `which`: kEarliestTimestamp or kLatestTimestamp.
  asio::awaitable<absl::Status> LookUp(TopicPartition partition, Timestamp which, Offset& offset);
  // Brings no records only if an open transaction hides them. kOutOfRange: they were deleted.
  // REQUIRES: `from` was below the high watermark.
  asio::awaitable<absl::Status> Read(TopicPartition partition, Offset from, Fetched& fetched);
  // Returns kNotFound if the partition's topic is not the one that Open has seen.
  asio::awaitable<absl::Status> CheckTopic(TopicPartition partition);
  void Close();

 private:
  using Attempt = std::function<asio::awaitable<absl::Status>()>;

  // Repeats an attempt whose error may pass, after a pause and a refresh of the metadata.
  asio::awaitable<absl::Status> Retry(const TopicPartition& partition, const Attempt& attempt);
  asio::awaitable<void> Refresh();
  absl::Status CheckTopicId(const std::string& topic) const;

  const ReadMode mode_;
  ClusterClient cluster_;
  PartitionReader reader_;
  InterruptibleSleep pause_;
  std::map<std::string, Uuid> topic_ids_;             // as they were at first
  std::chrono::steady_clock::time_point wait_until_;  // for partitions without a leader
  std::atomic<bool> online_ = true;
};

}  // namespace slipstream
