// One client's connection to a Server. Reads one request at a time and sends its response before it reads the next.
// Its socket may be served by a network thread: server_connection_threads.cc has all that passes between threads.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "session/security/sasl_server.h"
#include "session/security/tls_stream.h"
#include "session/server/produce_room.h"
#include "session/server/server.h"

namespace slipstream {

// Used on the server's thread.
class ServerConnection final : private WaitingClient, public std::enable_shared_from_this<ServerConnection> {
 public:
  // `config` and `handler` outlive this.
  ServerConnection(asio::ip::tcp::socket socket, const asio::ip::tcp::endpoint& client, const ServerConfig& config,
                   RequestHandler& handler);

  const std::string& host() const { return identity_.host; }
  // REQUIRES: called before Run, and with nullptr before the place's listener ends.
  void Take(std::unique_ptr<ConnectionTable::Place> place) { place_ = std::move(place); }

  // Serves until the client leaves (OK), breaks the protocol, stops reading responses, or Close is called. Errors name
  // the peer.
  asio::awaitable<absl::Status> Run();
  // Ends Run once the request being handled is done.
  void Close();

 private:
  using Work = absl::FunctionRef<asio::awaitable<absl::Status>()>;

  // Between the threads: server_connection_threads.cc.
  asio::awaitable<absl::Status> ServeOnThisThread();
  absl::Status AttachSocket(const asio::any_io_executor& executor);
  absl::Status DetachSocket();
  bool ShouldChangeThread() const;
  asio::awaitable<absl::Status> OnServersThread(Work work);
  void PostClientLeft();
  void OnClientLeft();
  void Watch(std::function<void()> left) override;
  void Unwatch() override;
  void CheckServersThread() const;

  // Reading a request, and its memory: server_connection_reading.cc.
  // Returns false if the client left between two requests.
  asio::awaitable<absl::StatusOr<bool>> ReadRequest();
  // Moves what was read ahead into `into`, as far as it fits. Returns the bytes moved.
  size_t TakeAhead(std::span<std::byte> into);
  // Makes the full buffer larger, once there is room.
  asio::awaitable<void> GrowBuffer();
  asio::awaitable<void> WaitForRoom(ProduceRoom::Request request, size_t bytes);
  size_t BytesInSocket() const;
  void CloseIfTooSlow(std::chrono::steady_clock::time_point now);

  // Serves requests until the connection ends, or should change its thread.
  asio::awaitable<absl::Status> ServeRequests();
  asio::awaitable<absl::Status> StartTls();
  asio::awaitable<absl::Status> HandleRequest();
  asio::awaitable<absl::Status> Authenticate(const RequestHeader& header, ByteSpan body);
  asio::awaitable<absl::Status> Send(const ServerResponse& response);
  asio::awaitable<absl::Status> SendBytes(ByteSpan bytes, bool more_follows);
  static absl::Status Lost(absl::string_view doing, absl::string_view why);
  // Returns kCancelled if the client has closed the connection.
  static absl::Status LostWhileSending(const boost::system::error_code& error);
  // Responses with records, from their files or from memory: server_connection_regions.cc.
  asio::awaitable<absl::Status> SendSpliced(const ServerResponse& response);
  // Adds a small piece to gathered_. Returns false if it is large, or would need the disk.
  bool Gather(const FileRegion& piece);
  asio::awaitable<absl::Status> SendRegion(const FileRegion& region, bool more_follows);
  asio::awaitable<absl::Status> SendCopied(const FileRegion& region, uint64_t from, bool more_follows);
  asio::awaitable<absl::Status> WaitWritable();
  void KeepMemory(size_t bytes_max);
  void WatchIdle();
  void CheckIdle();
  // Notices if the client leaves while its request waits. After a recent look, CheckIdle does the next one.
  void LookForTheEndSoon();
  void LookForTheEnd();
  void CloseSocket();

  const ClientIdentity& identity() const override { return identity_; }
  PreparedRequest* prepared() override { return prepared_.get(); }
  void OnWritten(LogDirKey log_dir) override;
  std::shared_ptr<void>* attachment() override { return &attachment_; }

  const ServerConfig& config_;
  RequestHandler& handler_;
  const asio::any_io_executor server_;
  const asio::ip::tcp protocol_;
  const std::string peer_;
  const std::chrono::steady_clock::time_point begin_;
  std::unique_ptr<ConnectionTable::Place> place_;

  // The server's thread sets these while no thread serves the socket.
  std::thread::id servers_thread_;
  asio::io_context* network_thread_ = nullptr;  // nullptr: the server's thread serves it

  // Of the server's thread.
  std::function<void()> left_;  // set while the handler watches the client
  std::shared_ptr<void> attachment_;
  bool has_left_ = false;
  bool is_closing_ = false;

  // Of the request: they belong to the thread that works on it.
  SaslServer sasl_;
  ClientIdentity identity_;
  std::vector<std::byte> buffer_;  // holds the request; its memory is reused
  size_t request_bytes_ = 0;       // length of the request in buffer_
  std::optional<ProduceRoom::Share> room_;
  bool is_in_room_ = false;
  std::unique_ptr<PreparedRequest> prepared_;
  ServerResponse response_;

  // Of the thread that serves the socket.
  asio::ip::tcp::socket socket_;
  int detached_socket_ = -1;        // its descriptor, between two threads
  std::unique_ptr<TlsStream> tls_;  // nullptr: bytes go through the socket as they are
  // The first read of a request, which mostly gets all of a small one. It may hold the start of the next ones.
  std::array<std::byte, 2048> ahead_;
  size_t ahead_bytes_ = 0;
  RequestArrival arrival_;
  bool reads_into_room_ = false;     // the request has room, and the client must send its rest
  absl::Status why_closed_;          // OK: there is nothing to report
  std::vector<std::byte> gathered_;  // small pieces of the response, which leave in one send
  asio::steady_timer idle_timer_, refusal_timer_;
  std::chrono::steady_clock::time_point last_progress_, looked_at_;
  bool owes_look_ = false;      // CheckIdle must run soon
  bool looking_ = false;        // LookForTheEnd runs, maybe still for an earlier request
  bool watches_idle_ = false;   // WatchIdle runs
  bool handling_ = false;       // a parked request does not count as idle
  bool is_waiting_ = false;     // for the next request, of which nothing has arrived
  bool has_logged_in_ = false;  // or does not need to
  bool closed_ = false;
};

}  // namespace slipstream
