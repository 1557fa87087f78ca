// Finds out which cluster some bootstrap addresses belong to.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <string>

#include "session/client/cluster_client.h"

namespace slipstream {

// Bootstraps `cluster`, closes it and returns the cluster's id. Errors and `trouble` are those of Bootstrap. Runs `io`
// until nothing is left to do there: if there is other work, `on_end` must end it.
absl::StatusOr<std::string> FindClusterId(asio::io_context& io, ClusterClient& cluster,
                                          ClusterClient::TroubleSink trouble,
                                          const std::function<void()>& on_end = nullptr);

}  // namespace slipstream
