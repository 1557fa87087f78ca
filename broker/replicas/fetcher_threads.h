// The PartitionFetchers of a real broker: fetcher threads that reach their leaders over the network.
#pragma once

#include <memory>

#include "broker/replicas/partition_fetchers.h"
#include "fetcher/fetcher_config.h"
#include "log/log_manager.h"
#include "session/client/client_config.h"

namespace slipstream {

// With num.replica.fetchers=1 a leader at the end of a long link gets further threads while the link is the limit.
// `io`, `logs` and `events` outlive the result.
std::unique_ptr<PartitionFetchers> MakeFetcherThreads(asio::io_context& io, const FetcherConfig& config,
                                                      ClientConfig client, LogManager& logs, FetchEvents& events);

}  // namespace slipstream
