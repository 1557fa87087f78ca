// How a Connection logs in with SASL: when it is opened, and again before the broker ends its session (KIP-368).
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "log/base/debug_log.h"
#include "log/base/status.h"
#include "log/base/trouble.h"
#include "session/client/connection.h"
#include "session/login/login.h"
#include "session/security/sasl_client.h"
#include "session/security/watched_exchange.h"
#include "session/security/wiping_scope.h"
#include "session/wire/kafka_error.h"
#include "session/wire/messages/sasl_authenticate.h"
#include "session/wire/messages/sasl_handshake.h"

namespace slipstream {
namespace {

// Part of a session's lifetime after which we authenticate again, as Kafka's clients do. In percent.
constexpr int kLifetimeUsed = 85;
constexpr int64_t kLifetimeMsMax = 365 * 86'400'000LL;
constexpr std::chrono::seconds kLoginAgainPause{1};

// Returns after how long to authenticate again. The broker closes a connection whose request reaches it too late, so a
// short session leaves a request 5 seconds, or half of its lifetime.
std::chrono::milliseconds UsedLifetime(int64_t lifetime_ms) {
  const std::chrono::milliseconds lifetime{std::min(lifetime_ms, kLifetimeMsMax)};
  return std::clamp(lifetime - std::chrono::seconds(5), lifetime / 2, lifetime * kLifetimeUsed / 100);
}

}  // namespace

struct Connection::BegunLogin {
  absl::StatusOr<std::unique_ptr<SaslExchange>> exchange;
  std::string shown;   // what the broker gets: "user 'alice'"
  std::string advice;  // if the broker refuses that; "": none
};

asio::awaitable<absl::Status> Connection::Authenticate() {
  const bool is_again = authenticate_at_ != std::chrono::steady_clock::time_point::max();
  authenticating_ = true;
  const std::shared_ptr<BegunLogin> login = co_await BeginLogin();
  absl::Status result = login->exchange.status();
  if (result.ok()) {
    result = co_await ExchangeSasl(*login);
  } else if (is_again && !closed_) {
    // The session lasts a little longer, and the broker closes the connection when it has ended.
    authenticate_at_ = std::chrono::steady_clock::now() + kLoginAgainPause;
    result = absl::OkStatus();
  }
  authenticating_ = false;
  login_ended_.NotifyAll();
  auto* const watched = login->exchange.ok() ? dynamic_cast<WatchedExchange*>(login->exchange->get()) : nullptr;
  if (result.ok() && watched != nullptr) watched->OnAccepted(endpoint_.ToString());
  if (result.ok()) co_return result;
  if (absl::IsResourceExhausted(result) && !closed_) {
    if (!is_again) co_return result;  // Open connects again
    result = absl::UnavailableError(result.message());
  }
  if (absl::IsUnauthenticated(result) && config_.security.sasl.login != nullptr) {
    const bool has_worked = watched != nullptr && watched->OnRefused(endpoint_.ToString());
    config_.security.sasl.login->OnRefused();
    // A broker refuses a new login under another name, which a new connection may have.
    if (is_again || has_worked) result = Restate(result, absl::StatusCode::kUnavailable);
  }
  co_return Fail(result);
}

asio::awaitable<std::shared_ptr<Connection::BegunLogin>> Connection::BeginLogin() {
  const SaslConfig& sasl = config_.security.sasl;
  const auto begun = std::make_shared<BegunLogin>();
  if (sasl.login == nullptr) {
    begun->exchange = std::make_unique<SaslClient>(sasl);
    begun->shown = sasl.username.empty() ? "the token" : absl::StrCat("user '", sasl.username, "'");
    if (!sasl.username.empty()) begun->advice = "check sasl.username and sasl.password";
    co_return begun;
  }
  // Nothing of ours is in flight on a new connection, so the deadline is free. Current ends before it, and says why.
  const bool is_new = authenticate_at_ == std::chrono::steady_clock::time_point::max();
  const auto now = std::chrono::steady_clock::now();
  if (is_new) ArmDeadline(timeout_);
  const auto wait_until = is_new ? now + (due_at_ - now) * 9 / 10 : now;
  begun->advice = sasl.login->source().advice;
  std::function<void()> work = [begun, current = sasl.login->CurrentForOtherThread(), host = endpoint_.host,
                                wait_until] {
    const WipingScope wiping;
    const absl::StatusOr<std::shared_ptr<const Credential>> credential = current(wait_until);
    begun->exchange = credential.ok() ? (*credential)->begin(host) : credential.status();
    if (credential.ok()) begun->shown = (*credential)->description;
  };
  const absl::Status ran = co_await login_call_.Run(std::move(work));
  if (ran.ok()) co_return begun;
  co_return std::make_shared<BegunLogin>(BegunLogin{ran, "", ""});  // the thread may still write to `begun`
}

asio::awaitable<absl::Status> Connection::ExchangeSasl(BegunLogin& login) {
  SaslHandshakeRequest handshake;
  handshake.mechanism = std::string(SaslMechanismName(config_.security.sasl.mechanism));
  SaslHandshakeResponse offered;
  SLIP_CO_RETURN_IF_ERROR(co_await Call(handshake, offered));
  if (offered.error_code == KafkaError::kIllegalSaslState)
    co_return absl::UnauthenticatedError(absl::StrCat("this port does not use SASL: set security.protocol to ",
                                                      config_.security.uses_tls() ? "SSL" : "PLAINTEXT",
                                                      ", or name another listener"));
  if (offered.error_code != KafkaError::kNone)
    co_return absl::UnauthenticatedError(absl::StrCat("the broker does not offer sasl.mechanism ", handshake.mechanism,
                                                      "; it offers ", absl::StrJoin(offered.mechanisms, ", ")));
  authenticate_at_ = std::chrono::steady_clock::time_point::max();  // unless the broker sets a lifetime again
  SaslExchange& client = **login.exchange;
  absl::StatusOr<std::string> message = client.First();
  while (message.ok() && !client.done()) {
    SaslAuthenticateRequest request;
    const ByteSpan bytes = AsBytes(*message);
    request.auth_bytes.assign(bytes.begin(), bytes.end());
    // A frame with room enough is never moved, so the password is in one place, which is wiped.
    spare_requests_.emplace_back().bytes.reserve(bytes.size() + config_.client_id.size() + 64);
    SaslAuthenticateResponse response;
    const auto sent_at = std::chrono::steady_clock::now();
    const absl::Status called = co_await Call(request, response);
    Wipe(*message);
    Wipe(request.auth_bytes);
    for (EncodedFrame& frame : spare_requests_) Wipe(frame.bytes);
    spare_requests_.clear();  // or each login would leave one more
    if (!called.ok()) co_return called;
    // Amazon MSK limits new connections with the error code of wrong keys.
    if (response.error_code != KafkaError::kNone &&
        absl::StrContains(response.error_message.value_or(""), "Too many connects"))
      co_return absl::ResourceExhaustedError("the broker throttles new connections (Too many connects)");
    if (response.error_code != KafkaError::kNone)
      co_return absl::UnauthenticatedError(
          absl::StrCat("it refuses ", login.shown, " (", handshake.mechanism,
                       "): ", response.error_message.value_or(KafkaErrorName(response.error_code)),
                       login.advice.empty() ? "" : "; ", login.advice));
    if (response.session_lifetime_ms > 0) authenticate_at_ = sent_at + UsedLifetime(response.session_lifetime_ms);
    message = client.Next(AsText(response.auth_bytes));
  }
  if (message.ok())
    SLIP_DEBUG("login", "broker ", endpoint_.ToString(), " accepts ", login.shown, " (", handshake.mechanism, ")");
  co_return message.status();
}

}  // namespace slipstream
