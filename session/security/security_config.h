// How a client secures its connections, and who it says it is: TLS and SASL settings under Kafka's names.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "session/security/secret.h"

namespace slipstream {

class Login;

enum class SecurityProtocol { kPlaintext, kSsl, kSaslPlaintext, kSaslSsl };
enum class SaslMechanism { kPlain, kScramSha256, kScramSha512, kOauthBearer, kGssapi, kAwsMskIam };
inline constexpr absl::string_view kSaslMechanismNames =
    "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI or AWS_MSK_IAM";

// Our own listeners accept only these. The others are for connections to other brokers.
constexpr bool UsesPassword(SaslMechanism mechanism) {
  return mechanism == SaslMechanism::kPlain || mechanism == SaslMechanism::kScramSha256 ||
         mechanism == SaslMechanism::kScramSha512;
}

absl::string_view SecurityProtocolName(SecurityProtocol protocol);  // "SASL_SSL"
absl::string_view SaslMechanismName(SaslMechanism mechanism);       // "SCRAM-SHA-256"
absl::StatusOr<SecurityProtocol> ParseSecurityProtocol(absl::string_view text);
absl::StatusOr<SaslMechanism> ParseSaslMechanism(absl::string_view text);

// Certificates and keys lie in PEM, PKCS12 or JKS files, or are given as PEM text, which wins. Files are read again
// when they change, for the connections that begin after that.
struct TlsConfig {
  std::string truststore_location;      // CAs; without these two: those of the system
  std::string truststore_certificates;  // PEM
  Secret truststore_password;
  std::string certificate_location;  // our own certificate and its chain; empty: none
  std::string key_location;          // empty: in the same file
  std::string certificate_chain;     // PEM
  Secret key;                        // PEM
  Secret key_password;               // of the key, or of a PKCS12 file
  bool verify_host_name = true;
  std::string enabled_protocols;  // "TLSv1.2,TLSv1.3"; empty: both
  std::string cipher_suites;      // by Java's names, separated by commas; empty: those of OpenSSL

  bool has_certificate() const { return !certificate_location.empty() || !certificate_chain.empty(); }
  bool operator==(const TlsConfig&) const = default;
};

struct SaslConfig {
  SaslMechanism mechanism = SaslMechanism::kPlain;
  std::string username;
  Secret password;
  std::string token_file;  // for OAUTHBEARER; read for each new connection
  std::vector<std::pair<std::string, std::string>> token_extensions = {};  // sent with the token of that file
  // Gets and renews a token, keys or a ticket; nullptr: the fields above are enough. Copies of the config share it.
  std::shared_ptr<Login> login = nullptr;

  bool operator==(const SaslConfig&) const = default;
};

struct SecurityConfig {
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  TlsConfig tls;
  SaslConfig sasl;
  std::string written_in = "a --config file";  // for advice: where the user sets all this

  bool uses_tls() const { return protocol == SecurityProtocol::kSsl || protocol == SecurityProtocol::kSaslSsl; }
  bool uses_sasl() const {
    return protocol == SecurityProtocol::kSaslPlaintext || protocol == SecurityProtocol::kSaslSsl;
  }
  bool operator==(const SecurityConfig&) const = default;
};

// A setting that ParseSecurityConfig knows, for help texts and for those who must not show its value.
struct SecuritySetting {
  absl::string_view name;
  absl::string_view help;
  absl::string_view aliases = "";  // librdkafka's names for it, separated by blanks
  bool secret = false;
};
std::span<const SecuritySetting> SecuritySettings();
// Returns true if the value of this setting, under any of its names, must not be shown. It may have a prefix, as in
// "listener.name.internal.ssl.key.password".
bool IsSecretSetting(absl::string_view name);

// Reads the settings of one cluster's clients from `properties`, and ignores all others. Reads the certificate files
// too, so that a mistake shows at the start. kInvalidArgument begins with the name of the setting, says what to do, and
// never contains a secret.
absl::StatusOr<SecurityConfig> ParseSecurityConfig(const std::map<std::string, std::string>& properties);
// Reads the TLS settings alone, for a server too.
absl::StatusOr<TlsConfig> ParseTlsConfig(const std::map<std::string, std::string>& properties);

}  // namespace slipstream
