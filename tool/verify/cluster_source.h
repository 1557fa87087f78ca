// The partitions of a cluster, fetched from their leaders up to the high watermark, as a consumer does.
#pragma once

#include <boost/asio/executor_work_guard.hpp>

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <thread>

#include "session/cluster_client.h"
#include "session/remote_leader_endpoint.h"
#include "tool/verify/batch_source.h"

namespace slipstream {

// Network coroutines run on a thread of their own, so that the next response arrives while the caller reads this one.
class ClusterSource final : public BatchSource {
 public:
  // Fetches the cluster's metadata. Errors carry ExitCode::kCannotStart.
  static absl::StatusOr<std::unique_ptr<BatchSource>> Open(std::vector<Endpoint> bootstrap, const ClientConfig& config,
                                                           std::string name);
  ~ClusterSource() override;

  const std::string& name() const override { return name_; }
  const std::vector<TopicPartition>& partitions() const override { return partitions_; }
  absl::StatusOr<std::unique_ptr<BatchStream>> Open(const TopicPartition& partition) override;
  bool is_cluster() const override { return true; }
  bool live() const override { return true; }
  bool online() const override { return online_; }
  absl::Status StillThere(const TopicPartition& partition) override;

 private:
  class Stream;
  // A fetch response and where to continue after it.
  struct FetchedRecords {
    FetchExchange exchange;
    ByteSpan records;  // point into the exchange's frame
    Offset next;       // after the last whole batch
  };
  // A partition's leader, from the metadata.
  struct Leader {
    LeaderEndpoint* endpoint = nullptr;
    LeaderEpoch epoch;
  };

  ClusterSource(std::vector<Endpoint> bootstrap, const ClientConfig& config, std::string name);

  // Returns the partition's earliest or latest offset. Blocking. REQUIRES: no fetch is under way.
  absl::StatusOr<Offset> Ask(const TopicPartition& partition, Timestamp timestamp);
  // Begins a request on the network thread.
  using Attempt = std::function<asio::awaitable<absl::Status>()>;
  std::future<absl::Status> Start(Attempt attempt);

  // These run on the network thread. The ones named Try return kUnavailable or kDeadlineExceeded if a retry may help.
  // Retry repeats them then, after a pause and a metadata refresh.
  asio::awaitable<absl::Status> Retry(Attempt attempt);
  asio::awaitable<absl::Status> TryFetch(TopicPartition partition, Offset from, FetchedRecords& fetched);
  asio::awaitable<absl::Status> TryListOffset(TopicPartition partition, Timestamp timestamp, Offset& offset);
  asio::awaitable<absl::Status> LookAgain(TopicPartition partition);
  absl::StatusOr<Leader> LeaderOf(const TopicPartition& partition);

  const std::string name_;
  const ClientConfig config_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> keep_running_;
  ClusterClient cluster_;
  std::map<std::pair<BrokerId, Endpoint>, std::unique_ptr<RemoteLeaderEndpoint>> leaders_;
  std::array<FetchedRecords, 2> fetched_;  // of the open stream: one is read while the other arrives
  std::vector<TopicPartition> partitions_;
  std::map<std::string, Uuid> topic_ids_;             // as they were at first
  std::chrono::steady_clock::time_point wait_until_;  // how long to wait for partitions without a leader
  std::atomic<bool> online_ = true;                   // the last metadata request succeeded
  std::jthread thread_;                               // runs io_
};

}  // namespace slipstream
