// Which broker coordinates a group or the transactions of a producer.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>

#include "session/client/connection.h"
#include "session/wire/messages/find_coordinator.h"

namespace slipstream {

enum class CoordinatorType : int8_t { kGroup = 0, kTransaction = 1 };

// Asks any broker. An error code in the result is data; older brokers send a single coordinator, without its key.
asio::awaitable<absl::StatusOr<Coordinator>> LookUpCoordinator(std::shared_ptr<Connection> broker, CoordinatorType type,
                                                               std::string key);

}  // namespace slipstream
