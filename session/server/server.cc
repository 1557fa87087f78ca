#include "session/server/server.h"

#include <absl/strings/str_cat.h>
#include <sys/socket.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/dispatch.hpp>

#include <algorithm>

#include "log/base/debug_log.h"
#include "log/base/status.h"
#include "log/io/open_files.h"
#include "session/own_sockets.h"
#include "session/server/connection_table.h"
#include "session/server/network_threads.h"
#include "session/server/server_connection.h"

namespace slipstream {
namespace {

using asio::ip::tcp;

// The pause before the next accept when there is no free descriptor. Clients wait in the kernel's queue meanwhile.
constexpr std::chrono::milliseconds kAcceptPause{100};
constexpr std::chrono::milliseconds kRemoteClosePause{5};  // for a network thread to close a descriptor
// Clients that break the protocol could fill the disk with lines about it.
constexpr std::chrono::seconds kReportsPeriod{10};
constexpr int kReportsMax = 20;  // in one period

absl::Status ErrorOfAccept(const boost::system::error_code& error) {
  return absl::ResourceExhaustedError(
      absl::StrCat("cannot accept new connections, so clients have to wait: ", DescribeSocketError(error)));
}

absl::Status Unavailable(const Endpoint& endpoint, absl::string_view what, const boost::system::error_code& error) {
  return absl::UnavailableError(
      absl::StrCat("cannot ", what, " ", endpoint.ToString(), ": ", DescribeSocketError(error)));
}

}  // namespace

asio::awaitable<std::unique_ptr<PreparedRequest>> RequestHandler::Prepare(const RequestHeader&, ByteSpan) const {
  co_return nullptr;
}

Server::Server(asio::io_context& io, ServerConfig config, RequestHandler& handler)
    : io_(io),
      config_(std::move(config)),
      handler_(handler),
      acceptor_(io),
      accept_pause_(io.get_executor()),
      ended_(io.get_executor()) {
  if (config_.connections == nullptr)
    config_.connections = std::make_shared<ConnectionTable>(ConnectionLimits{}, OpenFilesMax());
  places_ = std::make_unique<ConnectionTable::Listener>(
      *config_.connections,
      ListenerLimits{.connections_max = static_cast<int32_t>(std::min<size_t>(config_.connections_max, kUnlimited)),
                     .new_per_second_max = config_.new_connections_per_second_max,
                     .is_of_brokers = config_.is_for_brokers});
}

Server::~Server() {
  if (!connections_.empty() && config_.threads != nullptr) config_.threads->Abandon();
  // The io_context may destroy them later.
  for (const auto& connection : connections_) connection->Take(nullptr);
}

absl::StatusOr<std::unique_ptr<Server>> Server::Bind(asio::io_context& io, const Endpoint& listen, ServerConfig config,
                                                     RequestHandler& handler) {
  if (config.tls) SLIP_RETURN_IF_ERROR(TlsContextFor(*config.tls, config.tls_role).status());
  boost::system::error_code error;
  const asio::ip::address address = asio::ip::make_address(listen.host, error);
  if (error) return Unavailable(listen, "listen on", error);
  std::unique_ptr<Server> server(new Server(io, std::move(config), handler));
  tcp::acceptor& acceptor = server->acceptor_;
  error = OpenOwnSocket(acceptor, address.is_v6() ? tcp::v6() : tcp::v4());
  if (!error) acceptor.non_blocking(true, error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind({address, listen.port}, error);
  if (error) return Unavailable(listen, "listen on", error);
  server->endpoint_ = {listen.host, acceptor.local_endpoint(error).port()};
  if (error) return Unavailable(listen, "listen on", error);
  return server;
}

absl::Status Server::Start() {
  boost::system::error_code error;
  acceptor_.listen(tcp::acceptor::max_listen_connections, error);
  if (error) return Unavailable(endpoint_, "listen on", error);
  accepting_ = true;
  asio::co_spawn(io_, Accept(), RethrowException{});
  return absl::OkStatus();
}

asio::awaitable<void> Server::Stop() {
  stopping_ = true;
  boost::system::error_code ignored;
  // Frees the port even while a child of fork has a copy of the descriptor.
  if (acceptor_.is_open()) (void)::shutdown(acceptor_.native_handle(), SHUT_RDWR);
  acceptor_.close(ignored);
  accept_pause_.Interrupt();
  for (const auto& connection : connections_) connection->Close();
  while (accepting_ || !connections_.empty()) co_await ended_.Wait();
}

asio::awaitable<void> Server::Accept() {
  while (!stopping_) {
    tcp::socket socket(io_);
    const boost::system::error_code error = AcceptOwnSocket(acceptor_, socket);
    if (error == asio::error::would_block) {
      co_await acceptor_.async_wait(tcp::acceptor::wait_read, kAwait);
      continue;
    }
    co_await LetOthersRun();
    if (stopping_) break;
    const auto now = std::chrono::steady_clock::now();
    if (error == asio::error::no_descriptors && config_.connections->CloseOne(now)) {
      if (config_.threads != nullptr && config_.threads->have_started()) co_await accept_pause_.For(kRemoteClosePause);
      continue;
    }
    if (error) {
      if (!std::exchange(told_, true)) config_.on_error(ErrorOfAccept(error));
      co_await accept_pause_.For(kAcceptPause);
      continue;
    }
    told_ = false;
    if (const absl::Status admitted = Admit(std::move(socket), now); !admitted.ok()) Report(admitted);
    const auto next = config_.connections->NextAccept(*places_);
    if (next > now) co_await accept_pause_.For(next - now);
  }
  accepting_ = false;
  ended_.NotifyAll();
}

absl::Status Server::Admit(tcp::socket socket, std::chrono::steady_clock::time_point now) {
  boost::system::error_code error;
  const tcp::endpoint client = socket.remote_endpoint(error);
  if (error) return absl::OkStatus();  // it has left
  const auto connection = std::make_shared<ServerConnection>(std::move(socket), client, config_, handler_);
  const auto close = [&io = io_, weak = std::weak_ptr(connection)] {
    asio::dispatch(io, [weak] {
      if (const std::shared_ptr<ServerConnection> displaced = weak.lock()) displaced->Close();
    });
  };
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<ConnectionTable::Place> place,
                        config_.connections->Admit(*places_, connection->host(), close, now));
  connection->Take(std::move(place));
  connections_.push_back(connection);
  SLIP_DEBUG("connection", "client ", client.address().to_string(), ":", client.port(), ": accepted");
  // An exception ends the server, not only the connection. State that requests share may be broken, such as a log in
  // the middle of an append. Opening the logs again repairs it.
  asio::co_spawn(io_, Serve(connection), RethrowException{});
  return absl::OkStatus();
}

void Server::Report(const absl::Status& why) {
  const auto now = std::chrono::steady_clock::now();
  if (now - reports_since_ >= kReportsPeriod) {
    if (unreported_ > 0)
      config_.on_error(
          absl::ResourceExhaustedError(absl::StrCat(unreported_, " more connections were closed for similar reasons")));
    reports_since_ = now;
    reported_ = unreported_ = 0;
  }
  if (reported_ == kReportsMax) {
    ++unreported_;
  } else {
    ++reported_;
    config_.on_error(why);
  }
}

asio::awaitable<void> Server::Serve(std::shared_ptr<ServerConnection> connection) {
  const absl::Status ended = co_await connection->Run();
  if (!ended.ok() && !stopping_) Report(ended);
  connection->Close();
  connection->Take(nullptr);
  std::erase(connections_, connection);
  ended_.NotifyAll();
}

}  // namespace slipstream
