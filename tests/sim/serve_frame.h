// Lets a broker handle a request that has not come through a socket.
#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <string>
#include <vector>

#include "session/server/server.h"

namespace slipstream::sim {

// Returns the whole response. Both frames begin with their size. The request is served to the end, also when its client
// has left. kOutOfRange: a file has fewer records than the response names. Other errors close the connection.
asio::awaitable<absl::StatusOr<std::vector<std::byte>>> ServeFrame(RequestHandler& broker,
                                                                   std::vector<std::byte> request,
                                                                   const char* listener = "");

}  // namespace slipstream::sim
