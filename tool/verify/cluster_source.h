// The partitions of a cluster, fetched from their leaders up to the high watermark, as a consumer does.
#pragma once

#include <boost/asio/executor_work_guard.hpp>

#include <array>
#include <future>
#include <thread>

#include "tool/verify/batch_source.h"
#include "tool/verify/compared_cluster.h"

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
  bool online() const override { return cluster_.online(); }
  absl::Status StillThere(const TopicPartition& partition) override;

 private:
  class Stream;

  ClusterSource(std::vector<Endpoint> bootstrap, const ClientConfig& config, std::string name);

  // Returns the partition's earliest or latest offset. Blocking. REQUIRES: no fetch is under way.
  absl::StatusOr<Offset> Ask(const TopicPartition& partition, Timestamp timestamp);
  // Begins a request on the network thread.
  std::future<absl::Status> Start(asio::awaitable<absl::Status> request);

  const std::string name_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> keep_running_;
  ComparedCluster cluster_;
  std::array<ComparedCluster::Fetched, 2> fetched_;  // of the open stream: one is read while the other arrives
  std::vector<TopicPartition> partitions_;
  std::jthread thread_;  // runs io_
};

}  // namespace slipstream
