// Whether the cluster has an authorizer. A broker without one would show everything to everybody, and pass requests on
// as its own.
#pragma once

#include <absl/status/status.h>

#include "kraft/controller_connection.h"
#include "log/asio.h"

namespace slipstream {

// Returns OK if the cluster has none, so that this broker needs none either. kFailedPrecondition: it has one. Other
// errors: no controller responds.
asio::awaitable<absl::Status> CheckNoAuthorizer(ControllerConnection& controller);

}  // namespace slipstream
