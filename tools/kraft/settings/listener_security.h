// The TLS and SASL settings that a Kafka broker has for single listeners, such as
// listener.name.internal.ssl.keystore.location.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "session/security/sasl_server.h"
#include "settings/properties.h"
#include "settings/security_properties.h"

namespace slipstream {

// Lets the table take such settings, and adds those of servers that count for all listeners. REQUIRES: `written`
// outlives the table.
void AddListenerSecurity(PropertyTable& table, WrittenSecurity& written);

// Returns what counts for a listener, under the names that settings for all listeners have.
WrittenSecurity SecurityOfListener(const WrittenSecurity& written, const std::string& listener);
// Returns the listeners that have settings of their own, as these name them: in lower case.
std::vector<std::string> ListenersOf(const WrittenSecurity& written);
// Lets the listener's own login for `sasl.mechanism`, such as plain.sasl.jaas.config, win over the one for all
// listeners.
void PreferOwnLogin(WrittenSecurity& of_listener);

// Reads how clients log in at a listener. `left_out` gets a sentence for each enabled mechanism that does not work
// here. kUnimplemented: none works.
absl::StatusOr<SaslServerConfig> ReadLogins(const WrittenSecurity& of_listener, std::vector<std::string>& left_out);

}  // namespace slipstream
