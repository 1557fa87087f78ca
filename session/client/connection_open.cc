// How a Connection is opened: TCP, TLS, the broker's API versions, and whose broker it is. The login is in
// connection_login.cc.
#include <absl/strings/str_cat.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "log/base/debug_log.h"
#include "log/base/kernel_random.h"
#include "session/client/backoff.h"
#include "session/client/cluster_metadata.h"
#include "session/client/connection.h"
#include "session/own_sockets.h"
#include "session/security/tls_stream.h"
#include "session/wire/kafka_error.h"
#include "session/wire/messages/api_versions.h"
#include "session/wire/messages/metadata.h"

namespace slipstream {
namespace {

using asio::ip::tcp;

constexpr int16_t kApiVersionsWithIdentity = 5;
constexpr int16_t kMetadataWithClusterId = 2;
constexpr std::chrono::milliseconds kThrottledLoginPause{500}, kThrottledLoginPauseMax{2'000};

ApiVersionsRequest OurApiVersionsRequest() {
  ApiVersionsRequest request;
  request.client_software_name = "slipstream";
  request.client_software_version = SLIPSTREAM_VERSION;
  return request;
}

// Returns 0 if the kernel does not tell.
std::chrono::microseconds HandshakeTime(tcp::socket& socket) {
  tcp_info info{};
  socklen_t size = sizeof(info);
  (void)::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size);
  return std::chrono::microseconds(info.tcpi_rtt);
}

// Makes the kernel send a probe after each quiet minute, so that firewalls and load balancers keep the connection.
void KeepSocketAlive(tcp::socket& socket) {
  constexpr int kOn = 1, kQuietSeconds = 60;
  (void)::setsockopt(socket.native_handle(), SOL_SOCKET, SO_KEEPALIVE, &kOn, sizeof(kOn));
  (void)::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPIDLE, &kQuietSeconds, sizeof(kQuietSeconds));
}

}  // namespace

asio::awaitable<absl::Status> Connection::Open() {
  const std::shared_ptr<Connection> self = shared_from_this();
  const auto give_up_at = std::chrono::steady_clock::now() + timeout_;
  for (int tries = 1;; ++tries) {  // again while the broker throttles logins
    if (closed_) co_return failure_;
    ArmDeadline(timeout_);
    const absl::Status connected = co_await Connect();
    if (!connected.ok()) co_return connected;
    if (config_.security.uses_tls()) {
      const absl::Status secured = co_await StartTls();
      if (!secured.ok()) co_return secured;
    }
    const absl::Status asked = co_await AskApiVersions();
    if (!asked.ok()) co_return Fail(asked);
    if (!config_.security.uses_sasl()) break;
    const absl::Status authenticated = co_await Authenticate();
    if (authenticated.ok()) break;
    if (closed_) co_return authenticated;
    attempt_timer_.expires_after(BackoffAfter(tries, kThrottledLoginPause, kThrottledLoginPauseMax, KernelRandom()()));
    if (attempt_timer_.expiry() >= std::min(give_up_at, not_after_))
      co_return Fail(absl::UnavailableError(authenticated.message()));
    stream_.reset();
    co_await attempt_timer_.async_wait(kAwait);
  }
  const absl::Status checked = co_await CheckIdentity();
  if (!checked.ok()) co_return checked;
  timeout_ = config_.request_timeout;
  SLIP_DEBUG("connection", "broker ", endpoint_.ToString(), ": open with ",
             SecurityProtocolName(config_.security.protocol), ", round trip ", round_trip().count() / 1'000, " us");
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Connection::Connect() {
  if (config_.network != nullptr) {
    absl::StatusOr<std::unique_ptr<ByteStream>> stream = config_.network->Connect(endpoint_);
    if (!stream.ok()) co_return Fail(stream.status());
    stream_ = *std::move(stream);
    co_return absl::OkStatus();
  }
  const absl::StatusOr<HostAddresses> addresses = co_await lookup_.Find(endpoint_.host);
  if (closed_) co_return failure_;
  if (!addresses.ok()) co_return Fail(addresses.status());
  boost::system::error_code ignored;
  absl::Status last = absl::UnavailableError("no address");
  for (size_t left = addresses->size(); const asio::ip::address& address : *addresses) {
    const tcp::endpoint peer(address, endpoint_.port);
    socket_.close(ignored);
    if (const boost::system::error_code refused = OpenOwnSocket(socket_, peer.protocol())) {
      last = absl::UnavailableError(absl::StrCat("cannot connect: ", DescribeSocketError(refused)));
      --left;
      continue;
    }
    // Before connecting, because the handshake fixes the window scale.
    if (config_.socket_receive_buffer_bytes > 0)
      socket_.set_option(tcp::socket::receive_buffer_size(config_.socket_receive_buffer_bytes), ignored);
    SLIP_DEBUG("connection", "broker ", endpoint_.ToString(), ": connecting to ", address.to_string());
    LimitAttempt(left--);
    auto [error] = co_await socket_.async_connect(peer, kAwait);
    ++attempts_;
    attempt_timer_.cancel();
    if (closed_) co_return failure_;
    if (!error) {
      socket_.set_option(tcp::no_delay(true), ignored);
      KeepSocketAlive(socket_);
      handshake_time_ = HandshakeTime(socket_);
      co_return absl::OkStatus();
    }
    last = absl::UnavailableError(absl::StrCat("cannot connect: ", error.message()));
  }
  co_return Fail(last);
}

// Limits the time for one of several addresses, so that a silent one leaves time for the others. The last one gets all
// that is left.
void Connection::LimitAttempt(size_t addresses_left) {
  if (addresses_left <= 1) return;
  const auto now = std::chrono::steady_clock::now();
  attempt_timer_.expires_at(now + (due_at_ - now) / addresses_left);
  attempt_timer_.async_wait([weak = weak_from_this(), attempt = attempts_](const boost::system::error_code& error) {
    const std::shared_ptr<Connection> self = weak.lock();
    if (!error && self != nullptr && self->attempts_ == attempt) self->socket_.cancel();
  });
}

asio::awaitable<absl::Status> Connection::StartTls() {
  const TlsConfig& tls = config_.security.tls;
  absl::StatusOr<TlsContext> context = TlsContextFor(tls, TlsRole::kClient);
  // The files were good at the start, so they may be in the middle of a change.
  if (!context.ok()) co_return Fail(absl::UnavailableError(context.status().message()));
  ArmDeadline(timeout_);
  auto stream = std::make_unique<TlsStream>(socket_, *std::move(context));
  TlsStream& started = *stream;
  stream_ = std::move(stream);
  const absl::Status agreed = co_await started.HandshakeWith(endpoint_.host, tls.verify_host_name);
  if (closed_) co_return failure_;
  if (!agreed.ok()) co_return Fail(agreed);
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Connection::AskApiVersions() {
  const ApiVersionsRequest request = OurApiVersionsRequest();
  const auto key = static_cast<size_t>(ApiKey::kApiVersions);
  // Every broker since 2.4 knows version 3. An older one responds with error 35 in version 0 and names its own range.
  versions_[key] = {3, 3};
  ApiVersionsResponse response;
  absl::Status called = co_await Call(request, response);
  if (!called.ok()) co_return called;
  if (response.error_code == KafkaError::kUnsupportedVersion) {
    versions_[key] = {0, 0};
    called = co_await Call(request, response);
    if (!called.ok()) co_return called;
  }
  if (response.error_code != KafkaError::kNone)
    co_return Fail(absl::UnavailableError(absl::StrCat("ApiVersions: ", KafkaErrorName(response.error_code))));
  for (const auto& api : response.api_keys) {
    const auto index = static_cast<size_t>(static_cast<int16_t>(api.api_key));
    if (index < versions_.size()) versions_[index] = {api.min_version, api.max_version};
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Connection::CheckIdentity() {
  if (expected_cluster_.empty()) co_return absl::OkStatus();
  VersionRange& api_versions = versions_[static_cast<size_t>(ApiKey::kApiVersions)];
  if (api_versions.max >= kApiVersionsWithIdentity) {
    ApiVersionsRequest request = OurApiVersionsRequest();
    request.cluster_id = expected_cluster_;
    request.node_id = expected_node_;
    ApiVersionsResponse response;
    const absl::Status called = co_await Call(request, response);
    if (!called.ok()) co_return called;
    if (response.error_code != KafkaError::kRebootstrapRequired) co_return absl::OkStatus();
    co_return Fail(absl::FailedPreconditionError(absl::StrCat(
        "this address no longer belongs to broker ", expected_node_.value, " of cluster ", expected_cluster_)));
  }
  if (!VersionFor(ApiKey::kMetadata, kMetadataWithClusterId, MetadataRequest::kVersionMax).ok())
    co_return absl::OkStatus();
  MetadataRequest request;
  request.topics.emplace();  // no topics: only the cluster id is needed
  request.allow_auto_topic_creation = false;
  MetadataResponse response;
  const absl::Status called = co_await Call(request, response);
  if (!called.ok()) co_return called;
  const std::string found = response.cluster_id.value_or("");
  if (found.empty() || found == expected_cluster_) co_return absl::OkStatus();
  failure_ = OtherClusterError(endpoint_, found, expected_cluster_);
  Close();
  co_return failure_;
}

}  // namespace slipstream
