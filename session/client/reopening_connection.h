// A connection to one broker that is opened at its first use, and again after an error.
#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <string>
#include <utility>

#include "log/base/async_event.h"
#include "session/client/connection.h"

namespace slipstream {

// Used on one thread; calls may overlap.
class ReopeningConnection {
 public:
  // `io` outlives this.
  ReopeningConnection(asio::io_context& io, ClientConfig config)
      : io_(io), config_(std::move(config)), opened_(io.get_executor()) {}

  // Returns the open connection, or a new one if that has failed or the broker has another address now. Callers that
  // come while it is being opened share the result. `cluster_id`, `broker`: as for Connection::Expect.
  asio::awaitable<absl::StatusOr<std::shared_ptr<Connection>>> To(Endpoint endpoint, std::string cluster_id = "",
                                                                  BrokerId broker = {}) {
    const bool waits = is_opening_;
    while (is_opening_) co_await opened_.Wait();
    if (closed_) co_return absl::CancelledError("closed");
    if (waits && !last_opening_.ok()) co_return last_opening_;
    if (connection_ != nullptr && connection_->IsUsable() && connection_->endpoint() == endpoint) co_return connection_;
    // Stored before it is open, so that Close ends the opening too.
    connection_ = Connection::Create(io_.get_executor(), std::move(endpoint), config_);
    connection_->Expect(std::move(cluster_id), broker);
    is_opening_ = true;
    last_opening_ = co_await connection_->Open();
    is_opening_ = false;
    opened_.NotifyAll();
    if (closed_) co_return absl::CancelledError("closed");
    if (!last_opening_.ok()) co_return last_opening_;
    co_return connection_;
  }
  // Ends running calls. They and later ones return kCancelled.
  void Close() {
    closed_ = true;
    if (connection_ != nullptr) connection_->Close();
  }

 private:
  asio::io_context& io_;
  const ClientConfig config_;
  std::shared_ptr<Connection> connection_;  // nullptr: before the first call
  absl::Status last_opening_;
  AsyncEvent opened_;
  bool is_opening_ = false, closed_ = false;
};

// Waits for a connection, such as that of ClusterClient::AnyBroker, and sends a request on it. After an error the
// broker may have handled the request or not.
template <class Request>
asio::awaitable<absl::Status> CallVia(asio::awaitable<absl::StatusOr<std::shared_ptr<Connection>>> connect,
                                      const Request& request, typename Request::Response& response) {
  const absl::StatusOr<std::shared_ptr<Connection>> connection = co_await std::move(connect);
  if (!connection.ok()) co_return connection.status();
  co_return co_await (*connection)->Call(request, response);
}

}  // namespace slipstream
