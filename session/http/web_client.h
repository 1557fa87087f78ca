// Sends HTTP requests to token servers, schema registries and the services of AWS, through libcurl.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "session/security/secret.h"

namespace slipstream {

class CurlHandle;

using NamedValues = std::vector<std::pair<std::string, std::string>>;

struct WebRequest {
  std::string method = "GET";
  std::string url;
  NamedValues headers = {};
  std::string body = {};
  std::string trusted_certificates = {};  // PEM; empty: the CAs of the system
  // nullopt: as https_proxy, http_proxy and no_proxy say in the environment; empty: none.
  std::optional<std::string> proxy = {};
  std::chrono::milliseconds timeout{10'000};
  size_t response_bytes_max = 1 << 20;  // tokens and keys have a few KB
  Secret own_certificate = {};          // PEM, with its key; empty: none
};

struct WebResponse {
  int status = 0;
  std::string body;
  std::chrono::seconds retry_after{0};
};

// Blocks until the response has come, whatever its status. Follows no redirects: they would carry secrets to another
// server. Errors do not name the URL: kUnavailable; kUnauthenticated, the server's certificate is not trusted;
// kUnimplemented, libcurl is missing; kCancelled, within a second after `stop` has become true.
absl::StatusOr<WebResponse> SendWebRequest(const WebRequest& request, const std::atomic<bool>& stop);
using WebSender = std::function<absl::StatusOr<WebResponse>(const WebRequest&)>;

// Does the same, and keeps the connection for the next request. For one thread.
class WebSession {
 public:
  WebSession();
  ~WebSession();

  absl::StatusOr<WebResponse> Send(const WebRequest& request, const std::atomic<bool>& stop);

 private:
  std::unique_ptr<CurlHandle> handle_;
};

// Escapes all but letters, digits and "-._~", as RFC 3986 and AWS's signatures want it.
std::string EscapeForUrl(absl::string_view text);
// Returns "NAME=VALUE&NAME=VALUE", escaped, for a query or a form.
std::string JoinQuery(const NamedValues& values);

// Returns a server's text as a part of one line: printable, short, and without `secret`, which servers may quote.
std::string QuoteServer(absl::string_view text, absl::string_view secret);

}  // namespace slipstream
