#include "session/client/coordinator.h"

#include "log/base/status.h"

namespace slipstream {

asio::awaitable<absl::StatusOr<Coordinator>> LookUpCoordinator(std::shared_ptr<Connection> broker, CoordinatorType type,
                                                               std::string key) {
  FindCoordinatorRequest request;
  request.key = key;
  request.key_type = static_cast<int8_t>(type);
  request.coordinator_keys = {std::move(key)};
  FindCoordinatorResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await broker->Call(request, response));
  if (!response.coordinators.empty()) co_return std::move(response.coordinators.front());
  co_return Coordinator{.node_id = response.node_id,
                        .host = std::move(response.host),
                        .port = response.port,
                        .error_code = response.error_code,
                        .error_message = std::move(response.error_message)};
}

}  // namespace slipstream
