// AWS's Signature Version 4. Pure: the time is an argument.
#pragma once

#include <chrono>
#include <string>

#include "session/http/web_client.h"
#include "session/security/secret.h"

namespace slipstream {

struct AwsKeys {
  std::string id;
  Secret secret;
  Secret session_token;  // empty: the keys do not expire
};

struct AwsScope {
  std::string service, region;
  std::chrono::system_clock::time_point now;
  bool is_google = false;  // Google Cloud Storage has the same steps with names of its own
};

// Returns the query of a GET for "https://HOST/" with the parameters that sign it, the signature last.
NamedValues SignAwsQuery(const AwsKeys& keys, const AwsScope& scope, const std::string& host, NamedValues query,
                         std::chrono::seconds lifetime);

// Adds the headers that sign a request. REQUIRES: the URL's path and query are escaped as EscapeForUrl does it, and
// each parameter has a "=".
void SignAwsRequest(const AwsKeys& keys, const AwsScope& scope, WebRequest& request);

// Signs as SignAwsRequest does, but not the body, as object stores allow: SHA-256 of a GB takes 0.5 to 3 CPU-seconds.
void SignAwsHeaders(const AwsKeys& keys, const AwsScope& scope, const std::string& method, const std::string& url,
                    NamedValues& headers);

}  // namespace slipstream
