// The settings of `slipstream lead` for TLS and SASL, under the names that a Kafka broker has for them.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "session/security/sasl_server.h"
#include "session/security/tls_context.h"
#include "settings/security_properties.h"

namespace slipstream {

struct ServerSecurity {
  std::optional<TlsConfig> tls;  // nullopt: no listener uses TLS
  TlsRole tls_role = TlsRole::kServer;
  SaslServerConfig sasl;
};

// REQUIRES: `written` and `session_lifetime` outlive the table.
void AddServerSecurity(PropertyTable& table, WrittenSecurity& written, std::chrono::milliseconds& session_lifetime);
// Reads the users from the login module in `setting`, which has a user_NAME="PASSWORD" for each.
absl::Status ReadPlainUsers(const WrittenSecurity& written, const std::string& setting, SaslServerConfig& sasl);
// Reads ssl.client.auth: whether clients need a certificate.
absl::StatusOr<TlsRole> ReadClientAuth(const std::string& text);
// Returns the addresses in --listen or --advertise.
std::vector<std::string> SplitListeners(const std::string& list);
// Returns what the protocol in front of the address asks for; none: nothing.
SecurityConfig ProtocolOfAddress(absl::string_view address);
// Sets what the listeners' names ask for: "SASL_SSL://0.0.0.0:9093" needs a certificate and users.
absl::Status ReadServerSecurity(const std::string& listen, const WrittenSecurity& written, ServerSecurity& server);

// `lead` ignores the settings of a broker's file for other listeners and for ACLs. This refuses those that say who may
// connect or do what, if `listen` asks nobody: else everybody would be let in without a word.
absl::Status RefuseIgnoredLogin(const std::string& listen, const std::vector<WrittenSetting>& ignored);
// For one of several listeners: refuses a name that listener.security.protocol.map gives TLS or SASL.
absl::Status RefuseOpenListener(const std::string& address, const std::vector<WrittenSetting>& ignored);
// Refuses a listener beyond loopback that lets everybody in, unless the user has written that: PLAINTEXT in its address
// or in listener.security.protocol.map, or an ssl.client.auth.
absl::Status RefuseUnguardedListener(const std::string& address, const WrittenSecurity& written,
                                     const std::vector<WrittenSetting>& ignored);

}  // namespace slipstream
