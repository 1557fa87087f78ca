#include "tools/kraft/settings/server_security.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "log/base/split_list.h"
#include "log/base/status.h"
#include "session/security/jaas.h"

namespace slipstream {
namespace {

constexpr std::array<std::pair<absl::string_view, absl::string_view>, 14> kServerSettings = {{
    {"ssl.keystore.location",
     "PEM, PKCS12 or JKS file with the server's certificate and key, for SSL:// and SASL_SSL://"},
    {"ssl.keystore.password", "password of a PKCS12 keystore"},
    {"ssl.key.location", "PEM file with the key, if the keystore does not have it"},
    {"ssl.key.password", "password of the private key"},
    {"ssl.client.auth", "required, requested or none: whether clients need a certificate"},
    {"ssl.truststore.location", "PEM, PKCS12 or JKS file with the CAs that signed the clients' certificates"},
    {"ssl.truststore.password", "password of a PKCS12 truststore"},
    {"ssl.truststore.certificates", "trusted CA certificates as PEM text, instead of a file"},
    {"ssl.keystore.certificate.chain", "the server's certificate as PEM text, instead of a file"},
    {"ssl.keystore.key", "the server's key as PEM text"},
    {"ssl.enabled.protocols", "TLSv1.2, TLSv1.3 or both, separated by commas; default: both"},
    {"ssl.cipher.suites", "the only cipher suites to use, by Java's names, separated by commas; default: OpenSSL's"},
    {"sasl.enabled.mechanisms",
     "SASL mechanisms that the listeners accept, separated by commas: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512"},
    {"sasl.jaas.config", "the users: ...PlainLoginModule required user_NAME=\"PASSWORD\" ...;"},
}};

absl::Status ReadUsers(const WrittenSecurity& written, SaslServerConfig& sasl) {
  const std::string mechanisms = ValueOf(written, "sasl.enabled.mechanisms");
  for (const std::string& name : SplitList(mechanisms)) {
    const absl::StatusOr<SaslMechanism> mechanism = ParseSaslMechanism(name);
    if (!mechanism.ok() || !UsesPassword(*mechanism))
      return absl::InvalidArgumentError(
          absl::StrCat("sasl.enabled.mechanisms = '", mechanisms,
                       "' lists an unsupported mechanism; use only PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512"));
    sasl.mechanisms.push_back(*mechanism);
  }
  if (sasl.mechanisms.empty())
    return absl::InvalidArgumentError(
        "sasl.enabled.mechanisms is missing: set it to one or more of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512");
  if (ValueOf(written, "sasl.jaas.config").empty())
    return absl::InvalidArgumentError(
        "sasl.jaas.config is missing; it must list the users, as in: "
        "org.apache.kafka.common.security.plain.PlainLoginModule "
        "required user_NAME=\"PASSWORD\" user_OTHER=\"PASSWORD\";");
  return ReadPlainUsers(written, "sasl.jaas.config", sasl);
}

// Accepts the names of other listeners, such as "INTERNAL", which have neither TLS nor SASL. One like "SASLSSL" was
// meant to have them, and must not be served without.
absl::Status RefuseMistypedProtocol(const std::string& name) {
  if (ParseSecurityProtocol(name).ok()) return absl::OkStatus();
  const std::string upper = absl::AsciiStrToUpper(name);
  for (const char* part : {"SSL", "TLS", "SASL"})
    if (absl::StrContains(upper, part))
      return absl::InvalidArgumentError(
          absl::StrCat("--listen: '", name, "://' is none of PLAINTEXT://, SSL://, SASL_PLAINTEXT:// and SASL_SSL://"));
  return absl::OkStatus();
}

// Refuses a listener that lets in everybody, though the settings say who may log in.
absl::Status RefuseMissingLogin(const SecurityConfig& listener, const WrittenSecurity& written) {
  const auto refuse = [](absl::string_view setting, absl::string_view protocols) {
    return absl::InvalidArgumentError(
        absl::StrCat(setting, " configures authentication, but --listen does not require it: begin its address with ",
                     protocols, ", or remove the setting if everybody may read and write"));
  };
  for (const char* const setting : {"sasl.jaas.config", "sasl.enabled.mechanisms"})
    if (!listener.uses_sasl() && !ValueOf(written, setting).empty())
      return refuse(setting, listener.uses_tls() ? "SASL_SSL://" : "SASL_SSL:// or SASL_PLAINTEXT://");
  SLIP_ASSIGN_OR_RETURN(const TlsRole role, ReadClientAuth(ValueOf(written, "ssl.client.auth")));
  if (role == TlsRole::kServerWithClientId && !listener.uses_tls())
    return refuse("ssl.client.auth", listener.uses_sasl() ? "SASL_SSL://" : "SSL://");
  return absl::OkStatus();
}

// Returns the value that was written last, as for settings that have an effect.
absl::string_view ValueOfIgnored(const std::vector<WrittenSetting>& ignored, absl::string_view key) {
  const auto setting =
      std::find_if(ignored.rbegin(), ignored.rend(), [&](const auto& each) { return each.key == key; });
  return setting == ignored.rend() ? "" : absl::string_view(setting->value);
}

// In lower case, as listener.name.NAME has them.
std::set<std::string> ControllerListeners(const std::vector<WrittenSetting>& ignored) {
  std::set<std::string> names;
  for (const absl::string_view name : absl::StrSplit(ValueOfIgnored(ignored, "controller.listener.names"), ','))
    names.insert(absl::AsciiStrToLower(absl::StripAsciiWhitespace(name)));
  return names;
}

// Returns each listener's name and protocol, as they are written.
std::vector<std::pair<std::string, std::string>> ListenerProtocols(const std::vector<WrittenSetting>& ignored) {
  std::vector<std::pair<std::string, std::string>> entries;
  for (const absl::string_view item : absl::StrSplit(ValueOfIgnored(ignored, "listener.security.protocol.map"), ',')) {
    const std::pair<std::string, std::string> entry = absl::StrSplit(absl::StripAsciiWhitespace(item), ':');
    entries.push_back(entry);
  }
  return entries;
}

// Returns true if clients have to log in at each address in `listeners`. Those of controllers do not count.
bool AllAskForLogin(absl::string_view listeners, const std::vector<WrittenSetting>& ignored) {
  std::map<std::string, std::string> protocols;  // by the listener's name, in lower case
  for (const auto& [name, protocol] : ListenerProtocols(ignored)) protocols[absl::AsciiStrToLower(name)] = protocol;
  const std::set<std::string> of_controllers = ControllerListeners(ignored);
  bool any = false;
  for (const std::string& address : SplitList(listeners)) {
    const std::string name = absl::AsciiStrToLower(address.substr(0, address.find("://")));
    if (of_controllers.contains(name)) continue;
    const auto protocol = protocols.find(name);
    if (!absl::StartsWithIgnoreCase(protocol == protocols.end() ? name : protocol->second, "SASL_")) return false;
    any = true;
  }
  return any;
}

// Returns true if only programs of this machine can connect.
bool IsLoopback(absl::string_view listen) {
  if (const size_t name_end = listen.find("://"); name_end != absl::string_view::npos)
    listen.remove_prefix(name_end + 3);
  return absl::StartsWith(listen, "127.") || absl::StartsWith(listen, "[::1]") || absl::StartsWith(listen, "::1");
}

}  // namespace

std::vector<std::string> SplitListeners(const std::string& list) {
  std::vector<std::string> addresses = absl::StrSplit(list, ',');
  for (std::string& address : addresses) absl::StripAsciiWhitespace(&address);
  return addresses;
}

SecurityConfig ProtocolOfAddress(absl::string_view address) {
  const size_t name_end = address.find("://");
  SecurityConfig security;
  if (name_end != absl::string_view::npos)
    security.protocol =
        ParseSecurityProtocol(std::string(address.substr(0, name_end))).value_or(SecurityProtocol::kPlaintext);
  return security;
}

absl::Status RefuseIgnoredLogin(const std::string& listen, const std::vector<WrittenSetting>& ignored) {
  const SecurityConfig listener = ProtocolOfAddress(listen);
  const std::set<std::string> of_controllers = ControllerListeners(ignored);
  for (const auto& [key, value, place] : ignored) {
    if (value.empty() || value != ValueOfIgnored(ignored, key)) continue;
    if (key == "authorizer.class.name" && !IsLoopback(listen))
      return absl::InvalidArgumentError(absl::StrCat(
          place, ": authorizer.class.name: lead has no ACLs, so every client that can connect may read, write and ",
          "delete everything. Remove the setting if that is acceptable, or use join, which enforces ACLs"));
    const std::vector<std::string> parts = absl::StrSplit(key, absl::MaxSplits('.', 3));
    const bool of_other = absl::StartsWith(key, "listener.name.") && parts.size() == 4;
    if (of_other && of_controllers.contains(absl::AsciiStrToLower(parts[2]))) continue;
    const bool asks_for_login =
        (of_other && absl::StrContains(key, ".sasl.")) || (key == "listeners" && AllAskForLogin(value, ignored));
    const bool asks_for_certificate =
        of_other && absl::EndsWith(key, ".ssl.client.auth") &&
        ReadClientAuth(value).value_or(TlsRole::kServerWithClientId) == TlsRole::kServerWithClientId;
    if ((!asks_for_login || listener.uses_sasl()) && (!asks_for_certificate || listener.uses_tls())) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        place, ": ", key, " configures authentication, but --listen does not require it: begin its address with ",
        asks_for_login ? "SASL_SSL:// or SASL_PLAINTEXT://" : "SSL://",
        of_other ? " and write the setting without listener.name.NAME., or remove it" : ", or remove it",
        " if everybody may read and write"));
  }
  return absl::OkStatus();
}

absl::Status RefuseOpenListener(const std::string& address, const std::vector<WrittenSetting>& ignored) {
  const std::string name = address.substr(0, address.find("://"));
  if (ProtocolOfAddress(address).protocol != SecurityProtocol::kPlaintext) return absl::OkStatus();
  for (const auto& [listener, protocol] : ListenerProtocols(ignored)) {
    if (absl::EqualsIgnoreCase(listener, name) && !absl::EqualsIgnoreCase(protocol, "PLAINTEXT"))
      return absl::InvalidArgumentError(
          absl::StrCat("--listen: lead does not read listener.security.protocol.map, so '", address,
                       "' would accept clients without authentication: begin it with ", protocol, "://"));
  }
  return absl::OkStatus();
}

absl::Status RefuseUnguardedListener(const std::string& address, const WrittenSecurity& written,
                                     const std::vector<WrittenSetting>& ignored) {
  const SecurityConfig security = ProtocolOfAddress(address);
  if (IsLoopback(address) || security.uses_sasl()) return absl::OkStatus();
  const auto refuse = [&](const auto&... advice) {
    return absl::InvalidArgumentError(
        absl::StrCat("--listen: everybody who reaches '", address, "' could read and write all topics. ", advice...));
  };
  if (security.uses_tls()) {
    if (!ValueOf(written, "ssl.client.auth").empty()) return absl::OkStatus();
    return refuse("Set ssl.client.auth=required, or ssl.client.auth=none if you trust the network");
  }

  const size_t name_end = address.find("://");
  if (name_end == std::string::npos)
    return refuse("Write PLAINTEXT://", address, " if you trust the network, or use SSL:// or SASL_SSL://");

  const std::string name = address.substr(0, name_end);
  const auto is_plaintext = [&](const auto& entry) {
    return absl::EqualsIgnoreCase(entry.first, name) && absl::EqualsIgnoreCase(entry.second, "PLAINTEXT");
  };
  if (absl::EqualsIgnoreCase(name, "PLAINTEXT") || std::ranges::any_of(ListenerProtocols(ignored), is_plaintext))
    return absl::OkStatus();
  return refuse("Set listener.security.protocol.map=", name, ":PLAINTEXT if you trust the network");
}

absl::Status ReadPlainUsers(const WrittenSecurity& written, const std::string& setting, SaslServerConfig& sasl) {
  const absl::StatusOr<JaasEntry> entry = ParseJaasEntry(ValueOf(written, setting));
  if (!entry.ok()) return absl::InvalidArgumentError(absl::StrCat(setting, " ", entry.status().message()));
  for (const auto& [name, value] : entry->options) {
    absl::string_view user = name;
    if (absl::ConsumePrefix(&user, "user_")) sasl.users[std::string(user)] = Secret(value);
  }
  if (sasl.users.empty()) return absl::InvalidArgumentError(absl::StrCat(setting, " has no user_NAME=\"PASSWORD\""));
  return absl::OkStatus();
}

absl::StatusOr<TlsRole> ReadClientAuth(const std::string& text) {
  if (text.empty() || absl::EqualsIgnoreCase(text, "none")) return TlsRole::kServer;
  if (absl::EqualsIgnoreCase(text, "requested")) return TlsRole::kServerRequesting;
  if (absl::EqualsIgnoreCase(text, "required")) return TlsRole::kServerWithClientId;
  return absl::InvalidArgumentError(
      absl::StrCat("ssl.client.auth = '", text, "' is none of required, requested and none"));
}

void AddServerSecurity(PropertyTable& table, WrittenSecurity& written, std::chrono::milliseconds& session_lifetime) {
  for (const auto& [name, help] : kServerSettings)
    AddSecurityProperty(table, std::string(name), std::string(help), written);
  table.AddDuration("connections.max.reauth.ms", "SASL clients must authenticate again within this time; 0: never",
                    session_lifetime);
}

absl::Status ReadServerSecurity(const std::string& listen, const WrittenSecurity& written, ServerSecurity& server) {
  bool uses_tls = false, uses_sasl = false;
  for (const std::string& address : SplitListeners(listen)) {
    if (const size_t name_end = address.find("://"); name_end != std::string::npos)
      SLIP_RETURN_IF_ERROR(RefuseMistypedProtocol(address.substr(0, name_end)));
    uses_tls = uses_tls || ProtocolOfAddress(address).uses_tls();
    uses_sasl = uses_sasl || ProtocolOfAddress(address).uses_sasl();
  }
  SecurityConfig security;  // what any of the listeners uses
  security.protocol = uses_sasl ? (uses_tls ? SecurityProtocol::kSaslSsl : SecurityProtocol::kSaslPlaintext)
                                : (uses_tls ? SecurityProtocol::kSsl : SecurityProtocol::kPlaintext);
  SLIP_RETURN_IF_ERROR(RefuseMissingLogin(security, written));
  if (security.uses_sasl()) SLIP_RETURN_IF_ERROR(ReadUsers(written, server.sasl));
  if (!security.uses_tls()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(server.tls, ParseTlsConfig(written));
  SLIP_ASSIGN_OR_RETURN(server.tls_role, ReadClientAuth(ValueOf(written, "ssl.client.auth")));
  const absl::Status read = TlsContextFor(*server.tls, server.tls_role).status();
  return read.ok() ? read : absl::InvalidArgumentError(read.message());
}

}  // namespace slipstream
