#include "session/login/oauth_login.h"

#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "session/http/json_fields.h"

namespace slipstream {
namespace {

constexpr char kBearerSeparator[] = "\x01";
constexpr std::chrono::minutes kUnknownTokenLifetime{10};
constexpr double kTokenSecondsMax = 365 * 86'400;

class BearerExchange final : public SaslExchange {
 public:
  explicit BearerExchange(Secret message) : message_(std::move(message)) {}

  absl::StatusOr<std::string> First() override { return std::string(message_.Reveal()); }
  absl::StatusOr<std::string> Next(absl::string_view from_broker) override {
    done_ = from_broker.empty();
    // Otherwise the broker has sent the reason of a refusal. It repeats it as an error once we have acknowledged it.
    return done_ ? "" : kBearerSeparator;
  }
  bool done() const override { return done_; }

 private:
  const Secret message_;
  bool done_ = false;
};

// Returns the claims of a JWT; none for a token of another kind.
std::map<std::string, std::string> ClaimsOf(absl::string_view token) {
  const std::vector<absl::string_view> parts = absl::StrSplit(token, '.');
  std::string json;
  if (parts.size() != 3 || !absl::WebSafeBase64Unescape(parts[1], &json)) return {};
  return ReadJsonFields(json);
}

// The server's own durations come first: the clock of this machine may be wrong.
std::chrono::milliseconds LifetimeOfToken(const std::string& expires_in, std::map<std::string, std::string> claims) {
  double seconds = 0, issued_at = 0;
  if (!absl::SimpleAtod(expires_in, &seconds)) {
    if (!absl::SimpleAtod(claims["exp"], &seconds)) return kUnknownTokenLifetime;
    if (!absl::SimpleAtod(claims["iat"], &issued_at))
      issued_at = std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
  }
  if (!(seconds - issued_at > 0)) return kUnknownTokenLifetime;
  return std::chrono::milliseconds(static_cast<int64_t>(std::min(seconds - issued_at, kTokenSecondsMax) * 1000));
}

WebRequest TokenRequest(const OauthClient& client) {
  const absl::string_view secret = client.secret.Reveal();
  const std::string basic = client.escapes_header ? absl::StrCat(EscapeForUrl(client.id), ":", EscapeForUrl(secret))
                                                  : absl::StrCat(client.id, ":", secret);
  NamedValues form = {{"grant_type", "client_credentials"}};
  if (!client.scope.empty()) form.emplace_back("scope", client.scope);
  if (!client.audience.empty()) form.emplace_back("audience", client.audience);
  WebRequest request{
      .method = "POST",
      .url = client.endpoint,
      .headers = {{"Accept", "application/json"}, {"Authorization", "Basic " + absl::Base64Escape(basic)}},
      .body = JoinQuery(form),
      .trusted_certificates = client.trusted_certificates};
  if (!client.proxy.empty()) request.proxy = std::string(client.proxy.Reveal());
  return request;
}

absl::string_view AdviceForRefusal(int status, absl::string_view error) {
  if (error == "invalid_client" || status == 401) return "check the client's id and secret";
  if (error == "invalid_scope") return "check the scope";
  if (error == "unauthorized_client" || error == "unsupported_grant_type")
    return "allow this client the grant client_credentials";
  return error.empty() ? "check sasl.oauthbearer.token.endpoint.url" : "check the client's settings at the server";
}

}  // namespace

absl::StatusOr<Credential> FetchOauthToken(const OauthClient& client, const WebSender& send) {
  const std::string who = absl::StrCat("the token endpoint ", client.endpoint);
  const absl::StatusOr<WebResponse> response = send(TokenRequest(client));
  if (absl::IsUnauthenticated(response.status()))
    return absl::UnauthenticatedError(
        absl::StrCat(who, " is not trusted: ", response.status().message(), ": name its CA in https.ca.location"));
  if (!response.ok()) return Annotate(response.status(), absl::StrCat(who, " cannot be reached"));
  std::map<std::string, std::string> fields = ReadJsonFields(response->body);
  const int status = response->status;
  const std::string why =
      QuoteServer(absl::StrCat(fields["error"], " ", fields["error_description"]), client.secret.Reveal());
  const std::string refusal =
      absl::StrCat(who, " responds ", status, " to client '", client.id, "'", why.empty() ? "" : ", ", why);
  if (status >= 500 || status == 408 || status == 429) return absl::UnavailableError(refusal);
  if (status != 200)
    return absl::UnauthenticatedError(absl::StrCat(refusal, ": ", AdviceForRefusal(status, fields["error"])));
  // Kafka's client, too, takes the id_token of a server that sends no other.
  const Secret token(fields[fields["access_token"].empty() ? "id_token" : "access_token"]);
  if (token.empty())
    return absl::UnauthenticatedError(
        absl::StrCat(who, " responds without an access_token or id_token: check sasl.oauthbearer.token.endpoint.url"));
  std::map<std::string, std::string> claims = ClaimsOf(token.Reveal());
  std::string known_as;  // what brokers check
  for (const char* const claim : {"sub", "aud", "iss"})
    if (!claims[claim].empty())
      absl::StrAppend(&known_as, known_as.empty() ? " (" : ", ", claim, " ", QuoteServer(claims[claim], ""));
  return Credential{.description = absl::StrCat("the token of client '", client.id, "' from ", client.endpoint,
                                                known_as, known_as.empty() ? "" : ")"),
                    .lifetime = LifetimeOfToken(fields["expires_in"], std::move(claims)),
                    .begin = [token, extensions = client.extensions](const std::string&) {
                      return MakeBearerExchange(token.Reveal(), extensions);
                    }};
}

LoginSource OauthLogin(OauthClient client) {
  return {.kind = "token",
          .advice = "check that scope and extensions are those that the brokers expect",
          .fetch = [client = std::move(client)](const std::atomic<bool>& stop) {
            return FetchOauthToken(client,
                                   [&stop](const WebRequest& request) { return SendWebRequest(request, stop); });
          }};
}

std::unique_ptr<SaslExchange> MakeBearerExchange(absl::string_view token, const NamedValues& extensions) {
  std::string rest;
  for (const auto& [name, value] : extensions) absl::StrAppend(&rest, name, "=", value, kBearerSeparator);
  std::string message =
      absl::StrCat("n,,", kBearerSeparator, "auth=Bearer ", token, kBearerSeparator, rest, kBearerSeparator);
  auto exchange = std::make_unique<BearerExchange>(Secret(message));
  Wipe(message);
  return exchange;
}

}  // namespace slipstream
