// Measures and reads what expected_rate.h needs to know.
#pragma once

#include <chrono>
#include <optional>

#include "session/admin/admin.h"
#include "session/connection.h"
#include "tool/doctor/expected_rate.h"

namespace slipstream {

struct WayToBroker {
  std::optional<std::chrono::nanoseconds> round_trip;  // nullopt: the broker has not responded
  std::optional<BrokerBuffers> buffers;                // nullopt: it is near, or hides them
};

// `connection` is open, and leads to this broker.
asio::awaitable<WayToBroker> MeasureWay(Connection& connection, Admin& cluster, BrokerId broker);

// Keeps the default of each value that the system does not show.
SystemBuffers ReadSystemBuffers();

}  // namespace slipstream
