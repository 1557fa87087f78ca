// Reads a topic as a consumer does: each partition from its leader, or from a nearer replica that the leader names.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "log/async_event.h"
#include "log/record.h"
#include "session/cluster_client.h"
#include "session/remote_leader_endpoint.h"

namespace slipstream {

struct ConsumeReaderConfig {
  std::vector<Endpoint> bootstrap;
  ClientConfig client;
  std::string topic;
  std::optional<int32_t> partition;    // nullopt: all
  std::optional<Offset> offset;        // where to begin; nullopt: at `start`
  Timestamp start = kLatestTimestamp;  // or kEarliestTimestamp
  bool read_committed = false;
  int32_t fetch_bytes_min = 1;
  int32_t fetch_bytes_max = 50 << 20;
  int32_t partition_bytes_max = 1 << 20;
  std::chrono::milliseconds fetch_wait_max{500};

  absl::Status Validate() const;  // names setting, value and bound
};

// Used on one thread.
class ConsumeReader {
 public:
  // Gets each record, in the order of its partition. False: no more, now or later.
  using Visit = std::function<bool(int32_t partition, const RecordBatchView& batch, const Record& record)>;
  struct Sink {
    Visit visit;
    std::function<void()> on_response_end = [] {};                   // after the records of one response
    std::function<void(const std::string&)> trouble = [](auto&) {};  // that passes, for the user
  };

  ConsumeReader(asio::io_context& io, ConsumeReaderConfig config, Sink sink);

  // Runs until Close, or until `visit` returns false. An error says why no record can be read: there is no such topic
  // or partition, the client has no right to it, or a batch is damaged.
  asio::awaitable<absl::Status> Run();
  void Close();

 private:
  struct Partition {
    BrokerId leader;  // -1: it has none at the moment
    LeaderEpoch leader_epoch;
    std::optional<BrokerId> near;  // the replica that the leader has named
    std::optional<Offset> next;    // to fetch; nullopt: to be looked up
    std::optional<Offset> lost;    // the offset from which the leader could not read
    BrokerId broker() const { return near.value_or(leader); }
  };

  asio::awaitable<absl::Status> FindTopic();
  absl::Status Take(const ClusterMetadata& metadata);
  // Gives each partition to the coroutine of its broker.
  void StartReaders();
  asio::awaitable<void> ReadFrom(BrokerId broker, Endpoint address);
  // One round: looks up missing offsets, and fetches. An error means that the metadata may be old.
  asio::awaitable<absl::Status> ReadOnce(RemoteLeaderEndpoint& endpoint, FetchExchange& exchange);
  asio::awaitable<absl::Status> FindOffsets(RemoteLeaderEndpoint& leader);
  asio::awaitable<absl::Status> FindLost(RemoteLeaderEndpoint& leader, int32_t number, Partition& partition);
  absl::Status TakeResponse(BrokerId broker, const FetchResponse& response);
  absl::Status TakeError(Partition& partition, int32_t number, KafkaError error);
  void End(absl::Status result);

  asio::io_context& io_;
  const ConsumeReaderConfig config_;
  const std::set<std::string> topics_;  // the one to read
  const Sink sink_;
  ClusterClient cluster_;
  std::string cluster_id_;
  std::map<BrokerId, Endpoint> brokers_;
  std::map<int32_t, Partition> partitions_;
  std::map<BrokerId, RemoteLeaderEndpoint*> readers_;  // nullptr: about to begin
  std::atomic<bool> names_rack_ = true;  // false once a nearer replica has failed: the leaders then send the records
  InterruptibleSleep pause_;
  bool needs_metadata_ = false, closed_ = false;
  absl::Status result_;
};

// Calls `visit` for each record from `next` on that the consumer may see, and moves `next` behind what was visited.
// Returns false once `visit` has. `data`: with its aborted transactions, if the client has read_committed.
absl::StatusOr<bool> VisitRecords(const PartitionData& data, Offset& next,
                                  absl::FunctionRef<bool(const RecordBatchView& batch, const Record& record)> visit);

}  // namespace slipstream
