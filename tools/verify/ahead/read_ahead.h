// Fetches what `verify` will compare next, as FetchPlan decides.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "log/base/async_event.h"
#include "tools/verify/ahead/fetch_plan.h"
#include "tools/verify/ahead/leader_connections.h"

namespace slipstream {

// Neither retries nor explains errors: the caller reads by itself what this cannot deliver. Used on one thread.
// REQUIRES: `io` does not run after this has ended.
class ReadAhead {
 public:
  // All references outlive this. `partitions`: in the order in which they are compared.
  ReadAhead(asio::io_context& io, ClientConfig config, const ClusterMetadata& metadata, PartitionReader& reader,
            ReadMode mode, const std::vector<TopicPartition>& partitions);

  // Sets what to fetch of a partition, from the next call of Begin or Take on.
  void SetRange(size_t partition, Offset start, Offset end);
  // Makes it the present partition, and frees earlier ones.
  void Begin(size_t partition);
  // Waits for the stretch of the present partition that holds `offset`. nullopt: it cannot be fetched this way.
  asio::awaitable<std::optional<FetchedStretch>> Take(Offset offset);
  // Fetches this partition again: the caller has read from it.
  void Resume(size_t partition);
  // Closes all connections until the next Begin or Take, since a broker may limit their number.
  void Disconnect();
  void Close();

 private:
  struct Response {
    std::shared_ptr<FetchExchange> exchange;
    int64_t bytes = 0;  // of memory; the most that it may take while it arrives
  };

  BrokerId LeaderOf(size_t partition) const;
  // Frees the responses that nobody needs. Returns true if there were any.
  bool FreeResponses();
  void SendFetches();
  void Send(PlannedFetch fetch);
  // Returns nullptr if the broker is unknown. It must lead `partition`.
  std::shared_ptr<LeaderConnections> ConnectionsTo(BrokerId broker, size_t partition);
  asio::awaitable<void> Receive(asio::awaitable<LeaderConnections::Outcome> call, PlannedFetch fetch,
                                std::shared_ptr<FetchExchange> exchange);
  // Adds the response's records to the plan, and returns their size.
  int64_t AddResponse(const PlannedFetch& fetch, const std::shared_ptr<FetchExchange>& exchange);
  asio::awaitable<void> MeasureRoundTrip(std::shared_ptr<LeaderConnections> leader, size_t partition);
  asio::awaitable<void> AdjustConnections();

  asio::io_context& io_;
  const ClientConfig config_;
  const ClusterMetadata& metadata_;
  PartitionReader& reader_;
  const ReadMode mode_;
  const std::vector<TopicPartition>& partitions_;
  FetchPlan plan_;
  std::map<BrokerId, std::shared_ptr<LeaderConnections>> leaders_;
  std::vector<Response> responses_;
  AsyncEvent received_;
  InterruptibleSleep pause_;
  bool has_news_ = false;      // for the plan, since the last SendFetches
  bool is_adjusting_ = false;  // AdjustConnections runs
  bool is_disconnected_ = false, closed_ = false;
};

}  // namespace slipstream
