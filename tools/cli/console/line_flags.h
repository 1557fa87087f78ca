// What the flags of `produce` and `consume` have in common: how a record looks as a line, and where the brokers are.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <string>
#include <vector>

#include "session/endpoint.h"
#include "session/security/security_config.h"
#include "settings/properties.h"

namespace slipstream {

// Adds a text of which the help names no default, because that would be an invisible tab or line end.
void AddSeparator(PropertyTable& table, std::string name, std::string help, std::string& field);

// Applies KEY=VALUE texts. Blanks count here: a separator may be one. `client_flag`: the flag for the settings of the
// client, which `is_of_client` knows; people write both where they do not belong.
absl::Status ApplyLineFlags(const std::vector<std::string>& texts, PropertyTable& table, absl::string_view client_flag,
                            absl::FunctionRef<bool(absl::string_view name)> is_of_client);

// Applies KEY=VALUE texts with settings of the client. Passwords and keys are refused: they belong into a file.
absl::Status ApplyClientFlags(const std::vector<std::string>& texts, PropertyTable& table,
                              absl::string_view client_flag);

// Returns the brokers of --bootstrap-server or, if that is empty, of bootstrap.servers in `table`, whose value is
// `written`.
absl::StatusOr<std::vector<Endpoint>> ReadBootstrapServers(const std::string& flag, const std::string& written,
                                                           const PropertyTable& table, const SecurityConfig& security);

}  // namespace slipstream
