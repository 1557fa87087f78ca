// The partitions of a cluster, fetched from their leaders up to the high watermark, as a consumer does.
#pragma once

#include <boost/asio/executor_work_guard.hpp>

#include <future>
#include <thread>

#include "audit/batch_source.h"
#include "tools/verify/compared_cluster.h"

namespace slipstream {

// Network coroutines run on a thread of their own, so that the next responses arrive while the caller reads this one.
class ClusterSource final : public BatchSource {
 public:
  // Begins to fetch the cluster's metadata.
  ClusterSource(std::vector<Endpoint> bootstrap, const ClientConfig& config, std::string name, const WarningSink& warn);
  ~ClusterSource() override;

  // Waits for the metadata. Call it once, before all others. Errors carry ExitCode::kCannotStart.
  absl::Status WaitUntilOpen();

  const std::string& name() const override { return name_; }
  const std::vector<TopicPartition>& partitions() const override { return partitions_; }
  void Expect(const std::vector<TopicPartition>& partitions, bool reads_all) override;
  absl::StatusOr<std::unique_ptr<BatchStream>> Open(const TopicPartition& partition) override;
  bool is_cluster() const override { return true; }
  std::string cluster_id() const override { return cluster_id_; }
  bool live() const override { return true; }
  bool online() const override { return cluster_.online(); }
  absl::Status StillThere(const TopicPartition& partition) override;

 private:
  class Stream;

  // Begins a request on the network thread.
  std::future<absl::Status> Start(asio::awaitable<absl::Status> request);

  const std::string name_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> keep_running_;
  ComparedCluster cluster_;
  FetchedStretch fetched_;  // of the open stream; only the network thread replaces it
  std::future<absl::Status> opened_;
  std::future<void> expected_;
  std::string cluster_id_;
  std::vector<TopicPartition> partitions_;
  std::jthread thread_;  // runs io_
};

}  // namespace slipstream
