#include "session/client/cluster_id.h"

#include <boost/asio/co_spawn.hpp>

#include <exception>
#include <utility>

#include "log/base/status.h"

namespace slipstream {

absl::StatusOr<std::string> FindClusterId(asio::io_context& io, ClusterClient& cluster,
                                          ClusterClient::TroubleSink trouble, const std::function<void()>& on_end) {
  absl::Status found;
  asio::co_spawn(io, cluster.Bootstrap(std::move(trouble)), [&](std::exception_ptr thrown, absl::Status status) {
    if (thrown) std::rethrow_exception(thrown);
    found = std::move(status);
    cluster.Close();
    if (on_end) on_end();
  });
  io.run();
  io.restart();
  SLIP_RETURN_IF_ERROR(found);
  return cluster.metadata().cluster_id;
}

}  // namespace slipstream
