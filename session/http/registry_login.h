// How to log in at a schema registry. The settings have the names that Confluent's clients use.
#pragma once

#include <absl/status/statusor.h>

#include <array>
#include <map>
#include <string>

#include "session/http/web_client.h"
#include "session/security/security_config.h"

namespace slipstream {

inline constexpr absl::string_view kRegistryUserInfo = "basic.auth.user.info", kRegistryToken = "bearer.auth.token";
inline constexpr std::array kRegistryLoginSettings = std::to_array<absl::string_view>(
    {kRegistryUserInfo, kRegistryToken, "schema.registry.ssl.truststore.location",
     "schema.registry.ssl.truststore.password", "schema.registry.ssl.keystore.location",
     "schema.registry.ssl.keystore.password", "schema.registry.ssl.key.location", "schema.registry.ssl.key.password"});

bool IsRegistryLoginSetting(absl::string_view name);

struct RegistryLogin {
  Secret user_info;  // USER:PASSWORD
  Secret token;
  TlsConfig tls;

  // Adds the header and the certificates, as their files are now.
  absl::Status AddTo(WebRequest& request) const;
  // Returns a registry's text as QuoteServer does, without any form of the password or token.
  std::string Quote(absl::string_view text) const;

  bool operator==(const RegistryLogin&) const = default;
};

// Ignores all other settings. kInvalidArgument begins with the setting's name, and never contains a secret.
absl::StatusOr<RegistryLogin> ParseRegistryLogin(const std::map<std::string, std::string>& properties);

}  // namespace slipstream
