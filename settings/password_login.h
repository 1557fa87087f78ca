// Reads a password again after a broker has refused it, so that it can be rotated without a restart.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "session/security/security_config.h"

namespace slipstream {

// Where sasl.username, sasl.password and sasl.jaas.config are written.
struct PasswordFile {
  std::string path;                                           // "": nowhere
  std::vector<std::string> prefixes = {""};                   // of these keys, such as "east."; later ones win
  std::string own_jaas_key = {};                              // a key of sasl.jaas.config that wins over sasl.username
  std::map<std::string, std::string> written_elsewhere = {};  // by flags and variables; these values stay
};

// Gives a config with a password a Login. Once a broker has accepted the
// password, a refusal causes one notice, and the file is read every five seconds until it has another password or the
// broker accepts the old one again. Without a refusal the file is not read: it may change before the brokers do.
// The secret of an OAuth client is read again in the same way, when the token endpoint refuses it.
void RenewRefusedPassword(SecurityConfig& security, PasswordFile file);

}  // namespace slipstream
