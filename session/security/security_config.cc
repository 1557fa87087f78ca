#include "session/security/security_config.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "log/base/status.h"
#include "session/http/registry_login.h"
#include "session/login/login_settings.h"
#include "session/security/tls_context.h"

namespace slipstream {
namespace {

constexpr std::pair<SecurityProtocol, absl::string_view> kProtocolNames[] = {
    {SecurityProtocol::kPlaintext, "PLAINTEXT"},
    {SecurityProtocol::kSsl, "SSL"},
    {SecurityProtocol::kSaslPlaintext, "SASL_PLAINTEXT"},
    {SecurityProtocol::kSaslSsl, "SASL_SSL"},
};
constexpr std::pair<SaslMechanism, absl::string_view> kMechanismNames[] = {
    {SaslMechanism::kPlain, "PLAIN"},
    {SaslMechanism::kScramSha256, "SCRAM-SHA-256"},
    {SaslMechanism::kScramSha512, "SCRAM-SHA-512"},
    {SaslMechanism::kOauthBearer, "OAUTHBEARER"},
    {SaslMechanism::kGssapi, "GSSAPI"},
    {SaslMechanism::kAwsMskIam, "AWS_MSK_IAM"},
};

constexpr SecuritySetting kSecuritySettings[] = {
    {"security.protocol", "whether the brokers expect TLS (SSL), a login (SASL), both or neither"},
    {"ssl.truststore.location",
     "PEM, PKCS12 or JKS file with the CAs that signed the brokers' certificates, or a directory of *.crt and *.pem "
     "files; default: the CAs that the system trusts",
     "ssl.ca.location"},
    {"ssl.truststore.certificates", "trusted CA certificates as PEM text, instead of a file", "ssl.ca.pem"},
    {"ssl.truststore.password", "password of a PKCS12 truststore", "", true},
    {"ssl.truststore.type", "optional: PEM, PKCS12 and JKS are detected from the file"},
    {"ssl.keystore.location",
     "PEM, PKCS12 or JKS file with this client's certificate and key, if the brokers ask for a certificate"},
    {"ssl.keystore.password", "password of a PKCS12 keystore", "", true},
    {"ssl.keystore.type", "optional: PEM, PKCS12 and JKS are detected from the file"},
    {"ssl.certificate.location", "PEM file with this client's certificate, without the key"},
    {"ssl.key.location", "PEM file with this client's key"},
    {"ssl.keystore.certificate.chain", "this client's certificate as PEM text", "ssl.certificate.pem"},
    {"ssl.keystore.key", "this client's key as PEM text", "ssl.key.pem", true},
    {"ssl.key.password", "password of the private key", "", true},
    {"ssl.endpoint.identification.algorithm",
     "https: a broker's certificate must name its host; none: any certificate of a trusted CA is accepted"},
    {"ssl.enabled.protocols", "TLSv1.2, TLSv1.3 or both, separated by commas; default: both"},
    {"ssl.cipher.suites", "the only cipher suites to use, by Java's names, separated by commas; default: OpenSSL's"},
    {"sasl.mechanism", kSaslMechanismNames, "sasl.mechanisms"},
    {"sasl.username", "user name"},
    {"sasl.password", "password", "", true},
    {"sasl.jaas.config",
     "JAAS configuration as in Java clients, such as ...PlainLoginModule required username=\"...\" password=\"...\";",
     "", true},
    {"sasl.oauthbearer.token.endpoint.url",
     "for OAUTHBEARER: URL of the token endpoint (https://HOST/PATH), or of a token file (file:///PATH)"},
    {"sasl.oauthbearer.client.credentials.client.id", "the client's id at the token endpoint",
     "sasl.oauthbearer.client.id"},
    {"sasl.oauthbearer.client.credentials.client.secret", "the client's secret at the token endpoint",
     "sasl.oauthbearer.client.secret", true},
    {"sasl.oauthbearer.scope", "OAuth scope to request from the token endpoint"},
    {"sasl.oauthbearer.extensions",
     "SASL extensions to send with the token, as NAME=VALUE,..., such as logicalCluster=lkc-1"},
    {"sasl.oauthbearer.header.urlencode", "true: URL-encode the client id and secret in the Authorization header"},
    {"sasl.oauthbearer.method",
     "optional: sasl.oauthbearer.token.endpoint.url already determines how tokens are obtained"},
    {"sasl.oauthbearer.token.endpoint.proxy",
     "URL of a proxy for the token endpoint; default: the variables https_proxy and no_proxy", "", true},
    {"https.ca.location",
     "PEM or JKS file with the CAs of the token endpoint; default: the CAs that the system trusts"},
    {"https.ca.pem", "trusted CA certificates as PEM text, instead of a file"},
    {"sasl.login.callback.handler.class",
     "Slipstream runs no Java classes, but if this names Amazon MSK's IAM handler class, OAUTHBEARER uses AWS IAM "
     "tokens"},
    {"sasl.client.callback.handler.class", "optional: sasl.mechanism selects the login method"},
    {"sasl.kerberos.service.name", "for GSSAPI: the first part of the brokers' principals; default: kafka"},
    {"sasl.kerberos.principal",
     "for GSSAPI: the client's Kerberos principal; default: the principal in the ticket cache"},
    {"sasl.kerberos.keytab", "for GSSAPI: file with the principal's key; default: use the ticket cache"},
};

const SecuritySetting* FindSecuritySetting(absl::string_view name) {
  for (const SecuritySetting& setting : kSecuritySettings) {
    if (setting.name == name) return &setting;
    for (const absl::string_view alias : absl::StrSplit(setting.aliases, ' ', absl::SkipEmpty()))
      if (alias == name) return &setting;
  }
  return nullptr;
}

}  // namespace

absl::string_view SecurityProtocolName(SecurityProtocol protocol) {
  return std::ranges::find(kProtocolNames, protocol, &std::pair<SecurityProtocol, absl::string_view>::first)->second;
}

absl::string_view SaslMechanismName(SaslMechanism mechanism) {
  return std::ranges::find(kMechanismNames, mechanism, &std::pair<SaslMechanism, absl::string_view>::first)->second;
}

absl::StatusOr<SecurityProtocol> ParseSecurityProtocol(absl::string_view text) {
  for (const auto& [protocol, name] : kProtocolNames)
    if (absl::EqualsIgnoreCase(text, name)) return protocol;
  return WrongSetting("security.protocol = '", text, "' is none of PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL");
}

absl::StatusOr<SaslMechanism> ParseSaslMechanism(absl::string_view text) {
  for (const auto& [mechanism, name] : kMechanismNames)
    if (absl::EqualsIgnoreCase(text, name)) return mechanism;
  return WrongSetting("sasl.mechanism = '", text, "' is not supported: use ", kSaslMechanismNames,
                      ", whichever the brokers have enabled too");
}

std::span<const SecuritySetting> SecuritySettings() { return kSecuritySettings; }

bool IsSecretSetting(absl::string_view name) {
  for (;;) {
    const SecuritySetting* const setting = FindSecuritySetting(name);
    if (setting != nullptr && setting->secret) return true;
    if (name == kRegistryUserInfo || name == kRegistryToken) return true;
    const size_t dot = name.find('.');
    if (dot == absl::string_view::npos) return false;
    name.remove_prefix(dot + 1);
  }
}

absl::StatusOr<TlsConfig> ParseTlsConfig(const std::map<std::string, std::string>& all) {
  const SecurityProperties properties(all);
  TlsConfig tls;
  tls.truststore_location = properties.Text("ssl.truststore.location");
  tls.truststore_certificates = properties.Text("ssl.truststore.certificates");
  tls.truststore_password = properties.Hidden("ssl.truststore.password");
  tls.certificate_location = properties.Text("ssl.keystore.location");
  if (tls.certificate_location.empty()) tls.certificate_location = properties.Text("ssl.certificate.location");
  tls.key_location = properties.Text("ssl.key.location");
  tls.certificate_chain = properties.Text("ssl.keystore.certificate.chain");
  tls.key = properties.Hidden("ssl.keystore.key");
  tls.key_password = properties.Hidden("ssl.key.password");
  if (tls.key_password.empty()) tls.key_password = properties.Hidden("ssl.keystore.password");
  for (const absl::string_view name : {"ssl.truststore.type", "ssl.keystore.type"})
    if (const std::string type = properties.Text(name); !type.empty() && !absl::EqualsIgnoreCase(type, "PEM") &&
                                                        !absl::EqualsIgnoreCase(type, "PKCS12") &&
                                                        !absl::EqualsIgnoreCase(type, "JKS"))
      return WrongSetting(name, " = '", type, "' is not supported: convert the store to PEM or PKCS12");
  if (const auto algorithm = properties.Find("ssl.endpoint.identification.algorithm")) {
    tls.verify_host_name = absl::EqualsIgnoreCase(*algorithm, "https");
    if (!tls.verify_host_name && !algorithm->empty() && !absl::EqualsIgnoreCase(*algorithm, "none"))
      return WrongSetting("ssl.endpoint.identification.algorithm = '", *algorithm, "' is neither https nor none");
  }
  tls.enabled_protocols = properties.Text("ssl.enabled.protocols");
  tls.cipher_suites = properties.Text("ssl.cipher.suites");
  if (const auto verify = all.find("enable.ssl.certificate.verification");
      verify != all.end() && absl::EqualsIgnoreCase(verify->second, "false"))
    return WrongSetting(
        "enable.ssl.certificate.verification = false is not supported: name the CA of the brokers in ssl.ca.location");
  return tls;
}

absl::StatusOr<SecurityConfig> ParseSecurityConfig(const std::map<std::string, std::string>& all) {
  const SecurityProperties properties(all);
  SecurityConfig security;
  if (const std::string protocol = properties.Text("security.protocol"); !protocol.empty()) {
    SLIP_ASSIGN_OR_RETURN(security.protocol, ParseSecurityProtocol(protocol));
  }
  if (security.uses_sasl()) {
    SLIP_ASSIGN_OR_RETURN(security.sasl, ReadSaslConfig(properties));
  }
  if (!security.uses_tls()) return security;
  SLIP_ASSIGN_OR_RETURN(security.tls, ParseTlsConfig(all));
  const absl::Status read = TlsContextFor(security.tls, TlsRole::kClient).status();
  if (!read.ok()) return absl::InvalidArgumentError(read.message());
  return security;
}

}  // namespace slipstream
