// The server side of the protocol: accepts connections, hands each request to the handler and sends its response. It
// knows frames only; the handler decodes them and knows where the records of a response lie.
#pragma once

#include <absl/status/statusor.h>

#include <boost/asio/ip/tcp.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "log/base/async_event.h"
#include "log/io/file_io.h"
#include "log/truncation_count.h"
#include "session/endpoint.h"
#include "session/security/sasl_server.h"
#include "session/security/tls_context.h"
#include "session/server/authorizer.h"
#include "session/server/connection_table.h"
#include "session/wire/codec.h"

namespace slipstream {

// Bytes of a file that are sent as they are: with sendfile if the file has a descriptor, so without a copy. Over TLS
// they are copied.
struct FileRegion {
  std::shared_ptr<File> file;
  FilePosition position;
  uint64_t bytes = 0;
  // The same bytes, if they are still in memory: they are sent from there, and there may be no file.
  ByteSpan in_memory = {};
  std::shared_ptr<const void> memory = nullptr;  // keeps them
  TruncationWatch truncation = {};               // of the file: a truncation while it is sent closes the connection
};

struct ServerResponse {
  EncodedFrame frame;                  // no bytes: nothing is sent (Produce with acks 0)
  std::vector<FileRegion> regions;     // one for each external splice of the frame, in the same order and as long
  std::chrono::milliseconds pause{0};  // before the connection's next request is read: the client exceeds its quota
};

// A request that a network thread has decoded and checked for its handler.
class PreparedRequest {
 public:
  virtual ~PreparedRequest() = default;

  // Encodes the response, on the network thread again. Called if the handler has returned OK.
  virtual absl::Status Finish(ServerResponse& response) = 0;
};

// The client of a request, for a handler that delays the response.
class WaitingClient {
 public:
  virtual ~WaitingClient() = default;

  // Returns who the client is.
  virtual const ClientIdentity& identity() const {
    static const ClientIdentity& anonymous = *new ClientIdentity;  // threads may use it while the process ends
    return anonymous;
  }
  // Calls `left` once if the client closes the connection, or the server stops, before Unwatch. Does not notice a
  // client that leaves after it has sent its next request. REQUIRES: the request is being handled.
  virtual void Watch(std::function<void()> left) = 0;
  virtual void Unwatch() = 0;

  // Returns what RequestHandler::Prepare has made of this request; nullptr: nothing.
  virtual PreparedRequest* prepared() { return nullptr; }
  // Frees the bytes of a Produce request, which the handler must not use any more. `log_dir` has got all of its
  // records; nullptr: several have, or none.
  virtual void OnWritten(LogDirKey /*log_dir*/) {}
  // Returns a place for an object that the server's thread releases when the connection ends; nullptr: there is no
  // connection.
  virtual std::shared_ptr<void>* attachment() { return nullptr; }
};

class RequestHandler {
 public:
  virtual ~RequestHandler() = default;

  // Handles one request and fills `response`. The connection's next request is read once this returns. `body` is what
  // follows the header; the handler may change it. `body`, `client` and `response` outlive the call. An error closes
  // the connection without a response: return kUnimplemented for an API that is not served, kDataLoss for garbage. An
  // exception leaves io_context::run and ends the server, because state that requests share may be broken.
  virtual asio::awaitable<absl::Status> Handle(RequestHeader header, std::span<std::byte> body, WaitingClient& client,
                                               ServerResponse& response) = 0;

  // Does the part of Handle that needs only the request. Called before it if the connection is on a network thread, and
  // on that thread. nullptr: Handle does everything.
  virtual asio::awaitable<std::unique_ptr<PreparedRequest>> Prepare(const RequestHeader& header, ByteSpan body) const;
};

class NetworkThreads;
class ProduceRoom;

// All its functions are called on the server's thread.
struct ServerConfig {
  std::string listener = {};              // its name, as in ClientIdentity
  int32_t request_bytes_max = 100 << 20;  // socket.request.max.bytes
  int32_t login_bytes_max = 512 << 10;    // sasl.server.max.receive.size: of a request before the login
  // listener.name.x.max.connections: beyond it a new connection takes the place of the longest idle one
  size_t connections_max = kUnlimited;
  int32_t new_connections_per_second_max = kUnlimited;  // listener.name.x.max.connection.creation.rate
  bool is_for_brokers = false;                          // beside other listeners for clients, see ListenerLimits
  // Shared by all listeners of a process, and knows the limits for them together; nullptr: there are none.
  std::shared_ptr<ConnectionTable> connections;
  std::chrono::milliseconds idle_max{600'000};        // connections.max.idle.ms: without a request, or without reading
  std::chrono::milliseconds login_max{30'000};        // for TLS handshake and login together
  std::chrono::milliseconds failed_login_delay{100};  // connection.failed.authentication.delay.ms
  std::optional<TlsConfig> tls;                       // nullopt: clients connect without TLS
  TlsRole tls_role = TlsRole::kServer;                // ssl.client.auth
  // Returns the user that a client's certificate stands for, by its subject; empty: the subject is the user's name.
  std::function<absl::StatusOr<std::string>(const std::string& subject)> user_of_certificate;
  SaslServerConfig sasl;
  // Called with the reason when a connection is closed, unless the client left between two requests, and when
  // clients have to wait.
  std::function<void(const absl::Status&)> on_error = [](const absl::Status&) {};
  // Both are shared by all listeners of a broker.
  std::shared_ptr<NetworkThreads> threads = nullptr;    // nullptr: the server's thread serves all connections
  std::shared_ptr<ProduceRoom> produce_room = nullptr;  // nullptr: requests are read as they arrive
};

class ServerConnection;

// Used on the thread of its io_context, where it also calls RequestHandler::Handle. Destroy it after Stop, or after the
// io_context has stopped running.
class Server {
 public:
  // Binds the address; clients that connect wait until Start. kUnavailable names the address and the system's message,
  // kInvalidArgument the TLS setting that is wrong.
  // `io` and `handler` outlive the server. A client that leaves raises no SIGPIPE.
  static absl::StatusOr<std::unique_ptr<Server>> Bind(asio::io_context& io, const Endpoint& listen, ServerConfig config,
                                                      RequestHandler& handler);
  ~Server();

  absl::Status Start();
  // Closes every connection and returns once no request is being handled. REQUIRES: no handler waits for anything that
  // neither ends by itself nor watches its client.
  asio::awaitable<void> Stop();

  const Endpoint& endpoint() const { return endpoint_; }  // the port is the real one, also if 0 was asked for
  size_t connection_count() const { return connections_.size(); }

 private:
  Server(asio::io_context& io, ServerConfig config, RequestHandler& handler);
  asio::awaitable<void> Accept();
  absl::Status Admit(asio::ip::tcp::socket socket, std::chrono::steady_clock::time_point now);
  void Report(const absl::Status& why);
  asio::awaitable<void> Serve(std::shared_ptr<ServerConnection> connection);

  asio::io_context& io_;
  ServerConfig config_;
  RequestHandler& handler_;
  Endpoint endpoint_;
  asio::ip::tcp::acceptor acceptor_;
  InterruptibleSleep accept_pause_;
  std::unique_ptr<ConnectionTable::Listener> places_;
  AsyncEvent ended_;                                            // notified when a connection, or accepting, has ended
  std::vector<std::shared_ptr<ServerConnection>> connections_;  // each until its Serve ends
  bool accepting_ = false;
  bool stopping_ = false;
  bool told_ = false;  // that no connection can be accepted
  std::chrono::steady_clock::time_point reports_since_{};
  int reported_ = 0, unreported_ = 0;  // since then
};

}  // namespace slipstream
