#include "session/http/registry_login.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/strip.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <algorithm>

#include "log/base/status.h"
#include "session/security/openssl_types.h"
#include "session/security/tls_context.h"

namespace slipstream {
namespace {

constexpr absl::string_view kRegistryTlsPrefix = "schema.registry.";

absl::string_view TextInBio(const BioPtr& memory) {
  char* text = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &text);
  return {text, static_cast<size_t>(size)};
}

// libcurl may have another OpenSSL than ours, so it gets certificates as text.
std::string PrintTrustedCertificates(SSL_CTX* context) {
  const BioPtr memory(BIO_new(BIO_s_mem()));
  STACK_OF(X509)* const all = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));
  for (int i = 0; i < sk_X509_num(all); ++i) PEM_write_bio_X509(memory.get(), sk_X509_value(all, i));
  sk_X509_pop_free(all, X509_free);
  return std::string(TextInBio(memory));
}

Secret PrintOwnCertificate(SSL_CTX* context) {
  const BioPtr memory(BIO_new(BIO_s_secmem()));
  PEM_write_bio_X509(memory.get(), SSL_CTX_get0_certificate(context));
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  for (int i = 0; i < sk_X509_num(chain); ++i) PEM_write_bio_X509(memory.get(), sk_X509_value(chain, i));

  PEM_write_bio_PrivateKey(memory.get(), SSL_CTX_get0_privatekey(context), nullptr, nullptr, 0, nullptr, nullptr);
  return Secret(TextInBio(memory));
}

}  // namespace

bool IsRegistryLoginSetting(absl::string_view name) { return std::ranges::count(kRegistryLoginSettings, name) > 0; }

absl::Status RegistryLogin::AddTo(WebRequest& request) const {
  if (!user_info.empty())
    request.headers.emplace_back("Authorization", absl::StrCat("Basic ", absl::Base64Escape(user_info.Reveal())));
  if (!token.empty()) request.headers.emplace_back("Authorization", absl::StrCat("Bearer ", token.Reveal()));
  if (tls == TlsConfig()) return absl::OkStatus();

  const absl::StatusOr<TlsContext> context = TlsContextFor(tls, TlsRole::kClient);
  if (!context.ok()) return absl::InvalidArgumentError(absl::StrCat(kRegistryTlsPrefix, context.status().message()));
  if (!tls.truststore_location.empty()) request.trusted_certificates = PrintTrustedCertificates(context->get());
  if (tls.has_certificate()) request.own_certificate = PrintOwnCertificate(context->get());
  return absl::OkStatus();
}

std::string RegistryLogin::Quote(absl::string_view text) const {
  if (user_info.empty()) return QuoteServer(text, token.Reveal());

  const absl::string_view both = user_info.Reveal();
  return QuoteServer(absl::StrReplaceAll(text, {{absl::Base64Escape(both), "(secret)"}}),
                     both.substr(both.find(':') + 1));
}

absl::StatusOr<RegistryLogin> ParseRegistryLogin(const std::map<std::string, std::string>& properties) {
  RegistryLogin login;
  std::map<std::string, std::string> of_tls;
  for (const auto& [name, value] : properties) {
    if (value.empty() || !IsRegistryLoginSetting(name)) continue;
    if (name == kRegistryUserInfo)
      login.user_info = Secret(value);
    else if (name == kRegistryToken)
      login.token = Secret(absl::StripAsciiWhitespace(value));
    else
      of_tls.emplace(absl::StripPrefix(name, kRegistryTlsPrefix), value);
  }

  if (!login.user_info.empty() && !absl::StrContains(login.user_info.Reveal(), ':'))
    return absl::InvalidArgumentError(absl::StrCat(kRegistryUserInfo, " is not USER:PASSWORD"));
  if (!std::ranges::all_of(login.token.Reveal(), absl::ascii_isgraph))
    return absl::InvalidArgumentError(absl::StrCat(kRegistryToken, " must be one word of ASCII characters"));
  if (!login.user_info.empty() && !login.token.empty())
    return absl::InvalidArgumentError(absl::StrCat(kRegistryToken, " and ", kRegistryUserInfo, " are set; remove one"));

  SLIP_ASSIGN_OR_RETURN(login.tls, ParseTlsConfig(of_tls));
  WebRequest trial;  // so that a wrong file shows at the start
  SLIP_RETURN_IF_ERROR(login.AddTo(trial));
  return login;
}

}  // namespace slipstream
