// Serves the current log of a partition to its future log, as a leader would (AD-03). A fetch reads the files on the
// caller's thread, up to the log end. The thread that owns the log only says where to read.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "fetcher/moves/log_view.h"
#include "log/base/async_event.h"
#include "log/io/aligned_buffer.h"
#include "session/leader_endpoint.h"

namespace slipstream {

class LocalLeaderEndpoint final : public LeaderEndpoint {
 public:
  // Called on the fetching thread for a log that cannot be read or must not be moved.
  using Unreadable = std::function<void(const TopicPartition& partition, const absl::Status& why)>;

  // `owner` and `clock` outlive it.
  LocalLeaderEndpoint(asio::io_context& io, LogOwner& owner, Clock& clock, Unreadable unreadable)
      : clock_(clock), view_(io, owner), pause_(io.get_executor(), clock), unreadable_(std::move(unreadable)) {}

  BrokerId broker_id() const override { return BrokerId{}; }
  const Endpoint& endpoint() const override { return endpoint_; }
  asio::awaitable<absl::StatusOr<bool>> SupportsTopicIds() override;  // false: requests name topics
  asio::awaitable<absl::StatusOr<bool>> SupportsTruncationOnFetch() override;
  // There is no session: each response has all partitions of the request. Without new records it comes after
  // max_wait_ms, or later: while any of the logs belongs to no thread, there is no response.
  asio::awaitable<absl::Status> Fetch(FetchExchange& exchange, int16_t version_max) override;
  asio::awaitable<absl::StatusOr<std::vector<EpochAnswer>>> OffsetsForLeaderEpoch(
      std::vector<EpochQuery> queries) override;
  // Returns the log start or the log end. Other timestamps get the error UNSUPPORTED_VERSION.
  asio::awaitable<absl::StatusOr<std::optional<OffsetAnswer>>> ListOffset(TopicPartition partition,
                                                                          LeaderEpoch current_leader_epoch,
                                                                          Timestamp timestamp) override;
  void Close() override;

 private:
  struct Reading {  // of one partition
    TopicPartition partition;
    PartitionData data;
    bool seen = false;  // false: no thread had the log
    LogSlice slice;
    uint64_t truncations = 0;  // of the log, when the slice was found
    absl::Status unreadable;
  };
  using Readings = std::vector<std::shared_ptr<Reading>>;  // shared with the threads that own the logs

  static void Look(PartitionLog& log, const FetchPartition& asked, uint64_t bytes_max, Reading& reading);
  asio::awaitable<Readings> LookAtAll(const FetchRequest& request);
  void ReadRecords(FetchExchange& exchange, const Readings& readings);
  asio::awaitable<void> DropTruncated(FetchExchange& exchange, const Readings& readings);

  Clock& clock_;
  const Endpoint endpoint_{"this process", 0};
  LogView view_;
  InterruptibleSleep pause_;
  const Unreadable unreadable_;
  BufferPool buffers_{2};
};

}  // namespace slipstream
