// Kafka's settings for clients' connections: how many, how large their requests are, and how long they may be idle.
#pragma once

#include <absl/status/status.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "session/server/connection_table.h"
#include "session/server/server.h"
#include "settings/properties.h"

namespace slipstream {

struct ConnectionSettings {
  ConnectionLimits limits;
  std::map<std::string, ListenerLimits> of_listeners;  // by name in lower case
  // Of all listeners.
  int32_t request_bytes_max = ServerConfig().request_bytes_max;
  int32_t login_bytes_max = ServerConfig().login_bytes_max;
  std::chrono::milliseconds idle_max = ServerConfig().idle_max;
  std::chrono::milliseconds failed_login_delay = ServerConfig().failed_login_delay;
  std::string network_threads = "auto";  // as the user wrote it
};

// Returns BrokerConfig::network_threads. An invalid value counts as "auto", and gets a warning.
std::optional<size_t> NetworkThreadsOf(const ConnectionSettings& settings);
std::string WarnOfNetworkThreads(const ConnectionSettings& settings);  // empty: the value is valid

// Returns a line for the user if no client can ever connect; empty: clients can. Kafka takes such limits too.
std::string WarnIfNoClientCanConnect(const ConnectionSettings& settings);

// REQUIRES: `settings` outlives the table.
void AddConnectionProperties(PropertyTable& table, ConnectionSettings& settings);

// Fills in what counts for the listener `name`. `connections`: that of the process.
void LimitConnections(const ConnectionSettings& settings, const std::string& name,
                      std::shared_ptr<ConnectionTable> connections, ServerConfig& server);
// Returns the table for the listeners of a process.
std::shared_ptr<ConnectionTable> MakeConnectionTable(const ConnectionSettings& settings);

}  // namespace slipstream
