// Fetches the partitions that one broker leads, in one fetch session, with aborted transactions and markers.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <functional>
#include <memory>
#include <vector>

#include "backup/write/partition_copier.h"
#include "session/fetch_session.h"
#include "session/leader_endpoint.h"
#include "throttle/byte_rate_limit.h"

namespace slipstream {

// Used on one thread.
class LeaderReader {
 public:
  struct Sinks {
    Spool& spool;
    PartitionCopier& copier;
    ByteRateLimit& rate_limit;
    // A partition was withdrawn after an error. Its owner refreshes the metadata, and adds it to a reader again.
    std::function<void()> on_trouble;
  };

  // What `sinks` refers to outlives this.
  LeaderReader(asio::io_context& io, std::unique_ptr<LeaderEndpoint> leader, int32_t response_bytes, Sinks sinks);

  // The partition outlives this, or is withdrawn.
  void Add(SourcePartition& partition);
  void Withdraw(SourcePartition& partition);
  // Tells the leader where the partition continues. Call it if something else than a response has changed that.
  void Request(const SourcePartition& partition);
  LeaderEndpoint& leader() { return *leader_; }

  // Runs until Close.
  asio::awaitable<void> Run();
  void Close();

 private:
  asio::awaitable<absl::Status> Fetch();
  // Returns the partitions whose fetch offset is out of range.
  std::vector<OffsetQuery> TakeResponse();
  asio::awaitable<absl::Status> LookUpStarts(std::vector<OffsetQuery> queries);
  void Continue(SourcePartition& partition, const absl::Status& outcome);
  void WithdrawAll(const absl::Status& why);

  const std::unique_ptr<LeaderEndpoint> leader_;
  const int32_t response_bytes_;
  const Sinks sinks_;
  AsyncEvent work_;
  InterruptibleSleep pause_;
  FetchSession session_;
  FetchExchange exchange_;
  absl::flat_hash_map<TopicPartition, SourcePartition*> partitions_;
  bool awaits_check_ = false;  // the next response has to name all partitions, also those without news
  bool closed_ = false;
};

// Returns what a leader's error code for a partition means: kUnavailable if it may pass by itself.
absl::Status StatusOfRefusal(KafkaError error);

}  // namespace slipstream
