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
};

// Returns the query of a GET for "https://HOST/" with the parameters that sign it, the signature last.
NamedValues SignAwsQuery(const AwsKeys& keys, const AwsScope& scope, const std::string& host, NamedValues query,
                         std::chrono::seconds lifetime);

// Adds the headers that sign a request. REQUIRES: its URL has no query.
void SignAwsRequest(const AwsKeys& keys, const AwsScope& scope, WebRequest& request);

}  // namespace slipstream
