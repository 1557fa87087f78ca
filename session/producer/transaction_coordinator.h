// The broker that coordinates a transactional producer's transactions.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "session/client/cluster_client.h"
#include "session/producer/producer_config.h"

namespace slipstream {

struct ProducerIdAndEpoch {
  int64_t id = -1;
  int16_t epoch = -1;
};

// Used on the producer's thread, one call at a time. Each call finds the coordinator, again if it has moved, and tries
// until `deadline`: kDeadlineExceeded then has the last failure, and a later call may be made again. kAborted: the
// transaction must be aborted. kFailedPrecondition: another producer has this transactional id now.
class TransactionCoordinator {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  TransactionCoordinator(asio::io_context& io, const ProducerConfig& config);

  // Ends what an earlier producer with this id has left open, and returns a new epoch. `current`: this producer's own
  // id and epoch, or none.
  asio::awaitable<absl::StatusOr<ProducerIdAndEpoch>> InitProducerId(ProducerIdAndEpoch current, TimePoint deadline);
  asio::awaitable<absl::Status> AddPartitions(ProducerIdAndEpoch producer, std::vector<TopicPartition> partitions,
                                              TimePoint deadline);
  asio::awaitable<absl::Status> End(ProducerIdAndEpoch producer, bool commit, TimePoint deadline);
  void Close();

 private:
  // Sends the request until it succeeds. `error_of` reads the response.
  template <class Request>
  asio::awaitable<absl::Status> Call(Request request, typename Request::Response& response, TimePoint deadline,
                                     KafkaError (*error_of)(const typename Request::Response&));
  asio::awaitable<absl::Status> Find();

  const ProducerConfig& config_;
  asio::io_context& io_;
  ClusterClient cluster_;
  std::shared_ptr<Connection> connection_;  // to the coordinator; nullptr: it must be found
  InterruptibleSleep sleep_;
  bool closed_ = false;
};

}  // namespace slipstream
