// OAUTHBEARER (RFC 7628), with tokens that an OAuth or OIDC server gives for a client's id and secret.
#pragma once

#include <absl/strings/string_view.h>

#include <memory>
#include <string>

#include "session/http/web_client.h"
#include "session/login/login.h"
#include "session/security/secret.h"

namespace slipstream {

struct OauthClient {
  std::string endpoint;  // the URL for tokens
  std::string id;
  Secret secret;
  std::string scope, audience;       // "": not asked for
  NamedValues extensions;            // for the broker (KIP-342)
  std::string trusted_certificates;  // of the endpoint, PEM; "": the CAs of the system
  Secret proxy;                      // its URL, which may have a password; empty: as the environment says
  bool escapes_header = false;       // id and secret are escaped as in a URL
};

LoginSource OauthLogin(OauthClient client);
absl::StatusOr<Credential> FetchOauthToken(const OauthClient& client, const WebSender& send);

// Returns the exchange in which a client shows a token.
std::unique_ptr<SaslExchange> MakeBearerExchange(absl::string_view token, const NamedValues& extensions);

}  // namespace slipstream
