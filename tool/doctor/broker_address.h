// Checks the way to one bootstrap server, and the login that comes before it.
#pragma once

#include <absl/status/status.h>

#include <string>
#include <vector>

#include "log/asio.h"
#include "mirror/plan/finding.h"
#include "session/client_config.h"
#include "session/endpoint.h"
#include "session/login/login.h"

namespace slipstream {

// Returns the finding of a step without which no copy can start.
Finding FailedStep(std::string check, const absl::Status& why, absl::string_view what_to_do = "");

// Gets a login's token, keys or ticket, before any broker is asked. Blocks.
Finding CheckLogin(Login& login);

struct AddressCheckup {
  std::vector<Finding> findings;  // the last one has failed, unless the address works
  bool works = false;
};

// Looks up the name, connects, and does TLS, ApiVersions and SASL one after the other, up to the first that fails.
// `fetch_version_max`: fetch.version.max.
asio::awaitable<void> CheckAddress(asio::io_context& io, Endpoint endpoint, ClientConfig config,
                                   int16_t fetch_version_max, AddressCheckup& checkup);

}  // namespace slipstream
