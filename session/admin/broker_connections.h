// Open connections to the brokers of a cluster, for requests that only one of them can answer.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <memory>
#include <utility>

#include "log/base/trouble.h"
#include "session/client/cluster_metadata.h"
#include "session/client/reopening_connection.h"

namespace slipstream {

// Returns true if another try may succeed without anybody's help: a broker is gone for now, or a leader moves.
inline bool IsRetriable(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

// Keeps a retriable error over any other, so that the caller retries.
inline void KeepIncomplete(const absl::Status& result, absl::Status& incomplete) {
  if (!result.ok() && !IsRetriable(incomplete)) incomplete = result;
}

// Returns a connection's error. Another broker or cluster at the address is an outage: fresh metadata may end it.
inline absl::Status AsOutage(const absl::Status& status) {
  return absl::IsFailedPrecondition(status) ? Restate(status, absl::StatusCode::kUnavailable) : status;
}

// Used on one thread; calls may overlap.
class BrokerConnections {
 public:
  // `metadata` outlives this, and its owner keeps it fresh.
  BrokerConnections(asio::io_context& io, ClientConfig config, const ClusterMetadata& metadata)
      : io_(io), config_(std::move(config)), metadata_(metadata) {}

  // Each `lane` has its own connection.
  asio::awaitable<absl::StatusOr<std::shared_ptr<Connection>>> To(BrokerId broker, size_t lane = 0) {
    if (closed_) co_return absl::CancelledError("closed");
    const auto found = metadata_.brokers.find(broker);
    if (found == metadata_.brokers.end())
      co_return absl::UnavailableError(absl::StrCat("broker ", broker.value, " is not alive"));
    ReopeningConnection& connection = connections_.try_emplace(std::pair(broker, lane), io_, config_).first->second;
    const auto opened = co_await connection.To(found->second, metadata_.cluster_id, broker);
    if (!opened.ok()) co_return AsOutage(opened.status());
    co_return opened;
  }
  void Close() {
    closed_ = true;
    for (auto& [id, connection] : connections_) connection.Close();
  }

 private:
  asio::io_context& io_;
  ClientConfig config_;
  const ClusterMetadata& metadata_;
  std::map<std::pair<BrokerId, size_t>, ReopeningConnection> connections_;
  bool closed_ = false;
};

}  // namespace slipstream
