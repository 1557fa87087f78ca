#include "session/login/login_settings.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>
#include <openssl/pem.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "session/host_name.h"
#include "session/login/kerberos_login.h"
#include "session/login/msk_login.h"
#include "session/login/oauth_login.h"
#include "session/security/certificate_store.h"
#include "session/security/jaas.h"

namespace slipstream {
namespace {

constexpr char kTokenUrl[] = "sasl.oauthbearer.token.endpoint.url";

// The options of sasl.jaas.config that mean the same as a property. The first one wins.
constexpr std::pair<absl::string_view, absl::string_view> kJaasOptionsByProperty[] = {
    {"sasl.username", "username"},
    {"sasl.password", "password"},
    {kTokenUrl, "oauth.token.endpoint.uri"},
    {"sasl.oauthbearer.client.credentials.client.id", "clientId oauth.client.id"},
    {"sasl.oauthbearer.client.credentials.client.secret", "clientSecret oauth.client.secret"},
    {"sasl.oauthbearer.scope", "scope oauth.scope"},
    {"https.ca.pem", "ssl.truststore.certificates oauth.ssl.truststore.certificates"},
    {"https.ca.location", "ssl.truststore.location oauth.ssl.truststore.location"},
    {"sasl.kerberos.service.name", "serviceName"},
    {"sasl.kerberos.principal", "principal"},
    {"sasl.kerberos.keytab", "keyTab"},
};

absl::string_view JaasOptionsFor(absl::string_view property) {
  for (const auto& [name, options] : kJaasOptionsByProperty)
    if (name == property) return options;
  return "";
}

// The properties, and the options in sasl.jaas.config, which count where no property is set.
class LoginSettings {
 public:
  explicit LoginSettings(const SecurityProperties& all) : properties(all) {
    const absl::string_view text = properties.Find("sasl.jaas.config").value_or("");
    if (text.empty()) return;
    absl::StatusOr<JaasEntry> entry = ParseJaasEntry(text);
    if (entry.ok())
      jaas = *std::move(entry);
    else
      jaas_status = WrongSetting("sasl.jaas.config ", entry.status().message());
  }
  ~LoginSettings() {
    for (auto& [name, value] : jaas.options) Wipe(value);
  }
  LoginSettings(const LoginSettings&) = delete;
  LoginSettings& operator=(const LoginSettings&) = delete;

  // Returns the value of the property, or else of an option that means the same; "": neither is set.
  absl::string_view Find(absl::string_view property) const {
    const absl::string_view own = properties.Find(property).value_or("");
    return own.empty() ? FindOptionFor(property) : own;
  }
  absl::string_view FindOptionFor(absl::string_view property) const { return FindOption(JaasOptionsFor(property)); }
  // Returns the first value that is not empty. `names` are separated by blanks.
  absl::string_view FindOption(absl::string_view names) const {
    for (const absl::string_view name : absl::StrSplit(names, ' ', absl::SkipEmpty()))
      if (const auto found = jaas.options.find(std::string(name));
          found != jaas.options.end() && !found->second.empty())
        return found->second;
    return "";
  }
  std::string Text(absl::string_view property) const { return std::string(Find(property)); }
  std::string Option(const char* name) const { return std::string(FindOption(name)); }

  const SecurityProperties& properties;
  JaasEntry jaas;
  absl::Status jaas_status;
};

absl::Status ReadPassword(const LoginSettings& settings, SaslConfig& sasl) {
  sasl.username = settings.properties.Text("sasl.username");
  sasl.password = settings.properties.Hidden("sasl.password");
  if (sasl.username.empty()) {
    SLIP_RETURN_IF_ERROR(settings.jaas_status);
    sasl.username = std::string(settings.FindOptionFor("sasl.username"));
    sasl.password = Secret(settings.FindOptionFor("sasl.password"));
  }
  if (sasl.username.empty())
    return WrongSetting("sasl.username is missing: ", SaslMechanismName(sasl.mechanism),
                        " needs it and sasl.password, or sasl.jaas.config");
  if (sasl.password.empty()) return WrongSetting("sasl.password is missing for user '", sasl.username, "'");
  return absl::OkStatus();
}

bool IsMalformedExtension(const NamedValues::value_type& extension) {
  const auto& [name, value] = extension;
  return name.empty() || name == "auth" || !std::ranges::all_of(name, absl::ascii_isalpha) || value.empty() ||
         !std::ranges::all_of(value, absl::ascii_isprint);
}

NamedValues ReadExtensions(const LoginSettings& settings) {
  NamedValues extensions;
  const std::string listed = settings.properties.Text("sasl.oauthbearer.extensions");
  for (const absl::string_view item : absl::StrSplit(listed, ',', absl::SkipWhitespace())) {
    const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(item, absl::MaxSplits('=', 1));
    extensions.emplace_back(absl::StripAsciiWhitespace(parts.first), absl::StripAsciiWhitespace(parts.second));
  }
  for (const auto& [option, value] : settings.jaas.options)
    if (absl::string_view name = option; listed.empty() && (absl::ConsumePrefix(&name, "extension_") ||
                                                            absl::ConsumePrefix(&name, "oauth.sasl.extension.")))
      extensions.emplace_back(name, value);
  return extensions;
}

// Returns the CAs of the token endpoint as PEM; "": none are named. Those of the brokers do not count, as in Java.
absl::StatusOr<std::string> ReadEndpointCertificates(const LoginSettings& settings) {
  const std::string text = settings.Text("https.ca.pem");
  const std::string file = settings.Text("https.ca.location");
  if (text.empty() && (file.empty() || file == "probe")) return "";
  const char* const own = text.empty() ? "https.ca.location" : "https.ca.pem";
  const char* const setting = settings.properties.Text(own).empty() ? "sasl.jaas.config: its truststore" : own;
  const Secret password(settings.FindOption("ssl.truststore.password oauth.ssl.truststore.password"));
  SLIP_ASSIGN_OR_RETURN(const CertificateStore store,
                        text.empty() ? ReadStoreFile(file, password, setting) : ReadPem(text, Secret(), setting));
  if (store.certificates.empty()) return WrongSetting(setting, " has no certificate in it");
  const BioPtr memory(BIO_new(BIO_s_mem()));
  for (const CertificatePtr& certificate : store.certificates) PEM_write_bio_X509(memory.get(), certificate.get());
  std::string pem(BIO_ctrl_pending(memory.get()), '\0');
  BIO_read(memory.get(), pem.data(), static_cast<int>(pem.size()));
  return pem;
}

absl::StatusOr<LoginSource> ReadOauthClient(const LoginSettings& settings, const std::string& url) {
  SLIP_RETURN_IF_ERROR(settings.jaas_status);
  if (const size_t host_at = url.find("//") + 2; url.find('@') < url.find('/', host_at))
    return WrongSetting(kTokenUrl, " contains a user name: put the client's id and secret into their own settings");
  // The grant client_credentials would log in as another user.
  for (const char* const grant :
       {"oauth.refresh.token", "oauth.password.grant.username", "oauth.access.token", "oauth.access.token.location"})
    if (!settings.FindOption(grant).empty())
      return WrongSetting("sasl.jaas.config has ", grant, ", which is not supported: keep a token in a file, and set ",
                          kTokenUrl, "=file:///PATH");
  OauthClient client;
  client.endpoint = url;
  client.id = settings.Text("sasl.oauthbearer.client.credentials.client.id");
  client.secret = Secret(settings.Find("sasl.oauthbearer.client.credentials.client.secret"));
  client.scope = settings.Text("sasl.oauthbearer.scope");
  client.audience = settings.Option("oauth.audience");
  client.proxy = settings.properties.Hidden("sasl.oauthbearer.token.endpoint.proxy");
  client.escapes_header = absl::EqualsIgnoreCase(settings.properties.Text("sasl.oauthbearer.header.urlencode"), "true");
  if (client.id.empty() || client.secret.empty())
    return WrongSetting("sasl.oauthbearer.client.credentials.client.", client.id.empty() ? "id" : "secret",
                        " is missing, or ", client.id.empty() ? "clientId" : "clientSecret",
                        " in sasl.jaas.config: the token endpoint needs it. Signed assertions are not supported");
  client.extensions = ReadExtensions(settings);
  if (std::ranges::any_of(client.extensions, IsMalformedExtension))
    return WrongSetting(
        settings.properties.Text("sasl.oauthbearer.extensions").empty() ? "sasl.jaas.config"
                                                                        : "sasl.oauthbearer.extensions",
        " has an extension that brokers refuse: its name must be letters and not 'auth', and it needs a value");
  SLIP_ASSIGN_OR_RETURN(client.trusted_certificates, ReadEndpointCertificates(settings));
  return OauthLogin(std::move(client));
}

absl::StatusOr<LoginSource> ReadMskClient(const LoginSettings& settings, bool is_bearer) {
  SLIP_RETURN_IF_ERROR(settings.jaas_status);
  MskClient client{
      .is_bearer = is_bearer,
      .profile = settings.Option("awsProfileName"),
      .role = {settings.Option("awsRoleArn"), settings.Option("awsRoleSessionName"),
               settings.Option("awsRoleExternalId"), settings.Option("awsStsRegion")},
      .keys_for_role = {settings.Option("awsRoleAccessKeyId"), Secret(settings.FindOption("awsRoleSecretAccessKey")),
                        Secret(settings.FindOption("awsRoleSessionToken"))}};
  if (client.keys_for_role.id.empty() != client.keys_for_role.secret.empty())
    return WrongSetting("sasl.jaas.config needs both awsRoleAccessKeyId and awsRoleSecretAccessKey, or neither");
  if (!client.keys_for_role.id.empty() && client.role.arn.empty())
    return WrongSetting("sasl.jaas.config has awsRoleAccessKeyId without awsRoleArn, the role that these keys assume");
  return MskLogin(std::move(client));
}

absl::StatusOr<LoginSource> ReadKerberosClient(const LoginSettings& settings) {
  SLIP_RETURN_IF_ERROR(settings.jaas_status);
  KerberosClient client;
  if (std::string service = settings.Text("sasl.kerberos.service.name"); !service.empty())
    client.service = std::move(service);
  const std::string host = absl::AsciiStrToLower(OwnHostName().value_or("localhost"));
  client.principal = absl::StrReplaceAll(settings.Find("sasl.kerberos.principal"), {{"/_HOST", "/" + host}});
  client.ticket_cache = settings.Option("ticketCache");
  if (!settings.properties.Text("sasl.kerberos.keytab").empty() ||
      absl::EqualsIgnoreCase(settings.Option("useKeyTab"), "true"))
    client.keytab = std::string(absl::StripPrefix(settings.Find("sasl.kerberos.keytab"), "file:"));
  if (client.keytab && absl::StrContains(*client.keytab, '\0'))
    return WrongSetting("keyTab in sasl.jaas.config has the content of a file, but its path is wanted");
  if (client.keytab && client.principal.empty())
    return WrongSetting(
        "sasl.kerberos.principal is missing, or principal in sasl.jaas.config: it says whose key in the keytab to use");
  return KerberosLogin(std::move(client));
}

// Returns true for an address such as "localhost:14293/token".
bool IsLocalWithoutScheme(absl::string_view url) {
  absl::string_view port = url.substr(0, url.find('/'));
  const bool is_local = absl::ConsumePrefix(&port, "localhost:") || absl::ConsumePrefix(&port, "127.0.0.1:") ||
                        absl::ConsumePrefix(&port, "[::1]:");
  return is_local && !port.empty() && std::ranges::all_of(port, absl::ascii_isdigit);
}

// Returns nullopt for a token that another program keeps in a file.
absl::StatusOr<std::optional<LoginSource>> ReadBearerLogin(const LoginSettings& settings, SaslConfig& sasl) {
  const std::string url = settings.Text(kTokenUrl);
  const std::string handler = settings.properties.Text("sasl.login.callback.handler.class");
  if (absl::string_view path = url; absl::ConsumePrefix(&path, "file:") && !path.empty()) {
    while (absl::StartsWith(path, "//")) path.remove_prefix(1);
    sasl.token_file = std::string(path);
    sasl.token_extensions = ReadExtensions(settings);
    // Not an error: such files worked with releases that sent no extensions.
    std::erase_if(sasl.token_extensions, IsMalformedExtension);
    return std::nullopt;
  }
  if (absl::StartsWith(url, "https://") || absl::StartsWith(url, "http://")) return ReadOauthClient(settings, url);
  // librdkafka assumes http://, and Google's files rely on that. To another machine it would send the secret in clear.
  if (IsLocalWithoutScheme(url)) return ReadOauthClient(settings, "http://" + url);
  if (url.empty() && absl::StrContains(handler, "software.amazon.msk."))
    return ReadMskClient(settings, /*is_bearer=*/true);
  return WrongSetting(kTokenUrl, url.empty() ? " is missing" : " is no URL",
                      ": https://HOST/PATH of a token endpoint is expected, or file:///PATH of a token that another "
                      "program keeps fresh",
                      handler.empty() ? "" : absl::StrCat("; Slipstream cannot run the Java class ", handler));
}

}  // namespace

bool HasJaasOptionFor(const SecurityProperties& properties, absl::string_view property) {
  if (JaasOptionsFor(property).empty()) return false;
  const LoginSettings settings(properties);
  return !settings.jaas_status.ok() || !settings.FindOptionFor(property).empty();
}

absl::StatusOr<SaslConfig> ReadSaslConfig(const SecurityProperties& properties) {
  const LoginSettings settings(properties);
  std::string mechanism = properties.Text("sasl.mechanism");
  // GSSAPI is Kafka's default, so files for Kerberos often leave it out.
  const bool names_kerberos = absl::EndsWith(settings.jaas.module, ".Krb5LoginModule") ||
                              properties.Find("sasl.kerberos.service.name") || properties.Find("sasl.kerberos.keytab");
  if (mechanism.empty() && names_kerberos) mechanism = "GSSAPI";
  if (mechanism.empty())
    return WrongSetting("sasl.mechanism is missing: ", kSaslMechanismNames, ", whichever the brokers have enabled");
  SaslConfig sasl;
  SLIP_ASSIGN_OR_RETURN(sasl.mechanism, ParseSaslMechanism(mechanism));
  std::optional<LoginSource> source;
  if (UsesPassword(sasl.mechanism)) {
    SLIP_RETURN_IF_ERROR(ReadPassword(settings, sasl));
  } else if (sasl.mechanism == SaslMechanism::kOauthBearer) {
    SLIP_ASSIGN_OR_RETURN(source, ReadBearerLogin(settings, sasl));
  } else {
    SLIP_ASSIGN_OR_RETURN(source, sasl.mechanism == SaslMechanism::kGssapi
                                      ? ReadKerberosClient(settings)
                                      : ReadMskClient(settings, /*is_bearer=*/false));
  }
  if (source) sasl.login = std::make_shared<Login>(*std::move(source));
  return sasl;
}

}  // namespace slipstream
