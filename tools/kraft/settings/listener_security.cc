#include "tools/kraft/settings/listener_security.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <array>
#include <utility>

#include "log/base/split_list.h"
#include "log/base/status.h"
#include "settings/units.h"
#include "tools/kraft/settings/server_security.h"

namespace slipstream {
namespace {

constexpr absl::string_view kListenerPrefix = "listener.name.";

constexpr std::array<std::pair<absl::string_view, absl::string_view>, 5> kOfServers = {{
    {"principal.builder.class", "must be empty, or Kafka's default class, if authorizer.class.name is set"},
    {"ssl.principal.mapping.rules",
     "rules that map a client certificate to a principal on listeners without SASL: RULE:PATTERN/USER/,DEFAULT"},
    {"ssl.client.auth", "required, requested or none: whether clients and brokers need a certificate"},
    {"sasl.enabled.mechanisms",
     "SASL mechanisms that the listeners accept, separated by commas: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512"},
    {"connections.max.reauth.ms", "SASL clients must authenticate again within this time; 0: never"},
}};

// A mechanism's name is in front of these, as in "plain.sasl.jaas.config".
constexpr std::array<absl::string_view, 3> kOfMechanisms = {".sasl.jaas.config", ".connections.max.reauth.ms",
                                                            ".sasl.server.callback.handler.class"};

// Returns true for a setting that may follow "listener.name.NAME.".
bool IsOfListener(absl::string_view setting) {
  const auto has_name = [&](const SecuritySetting& known) {
    return known.name == setting ||
           (absl::StartsWith(known.name, "sasl.") && absl::EndsWith(setting, absl::StrCat(".", known.name)));
  };
  return std::ranges::any_of(SecuritySettings(), has_name) ||
         std::ranges::any_of(kOfServers, [&](const auto& known) { return known.first == setting; }) ||
         std::ranges::any_of(kOfMechanisms, [&](absl::string_view known) { return absl::EndsWith(setting, known); });
}

// Returns the shortest time that is set for one of the mechanisms, or for all; 0: none is.
absl::StatusOr<std::chrono::milliseconds> ReadSessionLifetime(const WrittenSecurity& of_listener,
                                                              const std::vector<SaslMechanism>& mechanisms) {
  std::chrono::milliseconds shortest{0};
  for (const SaslMechanism mechanism : mechanisms) {
    const std::string name = "connections.max.reauth.ms";
    const std::string own = absl::StrCat(absl::AsciiStrToLower(SaslMechanismName(mechanism)), ".", name);
    const std::string text = ValueOf(of_listener, of_listener.contains(own) ? own : name);
    if (text.empty()) continue;
    const absl::StatusOr<std::chrono::milliseconds> lifetime = ParseDuration(text);
    if (!lifetime.ok())
      return absl::InvalidArgumentError(absl::StrCat(name, " = '", text, "' ", lifetime.status().message()));
    if (lifetime->count() > 0) shortest = shortest.count() > 0 ? std::min(shortest, *lifetime) : *lifetime;
  }
  return shortest;
}

}  // namespace

void AddListenerSecurity(PropertyTable& table, WrittenSecurity& written) {
  for (const auto& [name, help] : kOfServers) AddSecurityProperty(table, std::string(name), std::string(help), written);
  table.AddOnDemand([&written](PropertyTable& of_key, const std::string& key) {
    if (!absl::StartsWith(key, kListenerPrefix)) return;
    const size_t name_end = key.find('.', kListenerPrefix.size());
    if (name_end == std::string::npos || !IsOfListener(absl::string_view(key).substr(name_end + 1))) return;
    AddSecurityProperty(of_key, key, "", written);
  });
}

WrittenSecurity SecurityOfListener(const WrittenSecurity& written, const std::string& listener) {
  const std::string prefix = absl::StrCat(kListenerPrefix, absl::AsciiStrToLower(listener), ".");
  WrittenSecurity security;
  for (const auto& [name, value] : written) {
    if (absl::StartsWith(name, prefix))
      security[name.substr(prefix.size())] = value;
    else if (!absl::StartsWith(name, kListenerPrefix))
      security.try_emplace(name, value);
  }
  return security;
}

std::vector<std::string> ListenersOf(const WrittenSecurity& written) {
  std::vector<std::string> names;
  for (const auto& [key, value] : written) {
    absl::string_view name = key;
    if (!absl::ConsumePrefix(&name, kListenerPrefix)) continue;
    name = name.substr(0, name.find('.'));
    if (names.empty() || names.back() != name) names.emplace_back(name);
  }
  return names;
}

void PreferOwnLogin(WrittenSecurity& of_listener) {
  std::string mechanism = absl::AsciiStrToLower(ValueOf(of_listener, "sasl.mechanism"));
  if (mechanism.empty()) mechanism = "gssapi";  // Kafka's default
  for (const SecuritySetting& setting : SecuritySettings())
    if (std::string value = ValueOf(of_listener, absl::StrCat(mechanism, ".", setting.name)); !value.empty())
      of_listener[std::string(setting.name)] = std::move(value);
  if (ValueOf(of_listener, absl::StrCat(mechanism, ".sasl.jaas.config")).empty()) return;
  of_listener.erase("sasl.username");
  of_listener.erase("sasl.password");
}

absl::StatusOr<SaslServerConfig> ReadLogins(const WrittenSecurity& of_listener, std::vector<std::string>& left_out) {
  SaslServerConfig sasl;
  const std::string enabled = ValueOf(of_listener, "sasl.enabled.mechanisms");
  for (const std::string& name : SplitList(enabled.empty() ? "GSSAPI" : enabled)) {
    const absl::StatusOr<SaslMechanism> mechanism = ParseSaslMechanism(name);
    absl::Status works;
    if (!mechanism.ok() || !UsesPassword(*mechanism))
      works = absl::InvalidArgumentError("Slipstream does not support this SASL mechanism for clients");
    else if (of_listener.contains(absl::StrCat(absl::AsciiStrToLower(name), ".sasl.server.callback.handler.class")))
      works = absl::InvalidArgumentError(
          "Slipstream cannot run the Java class that checks passwords (sasl.server.callback.handler.class)");
    else if (*mechanism == SaslMechanism::kPlain && !of_listener.contains("plain.sasl.jaas.config"))
      works = absl::InvalidArgumentError("plain.sasl.jaas.config, which lists the users, is not set");
    else if (*mechanism == SaslMechanism::kPlain)
      works = ReadPlainUsers(of_listener, "plain.sasl.jaas.config", sasl);
    if (works.ok())
      sasl.mechanisms.push_back(*mechanism);
    else
      left_out.push_back(absl::StrCat(name, " does not work: ", works.message()));
  }
  if (sasl.mechanisms.empty())
    return absl::UnimplementedError(absl::StrCat("sasl.enabled.mechanisms: ", absl::StrJoin(left_out, "; ")));
  SLIP_ASSIGN_OR_RETURN(sasl.session_lifetime, ReadSessionLifetime(of_listener, sasl.mechanisms));
  return sasl;
}

}  // namespace slipstream
