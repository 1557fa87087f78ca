#include "session/security/tls_offer.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <vector>

#include "log/base/status.h"
#include "session/security/openssl_types.h"
#include "session/security/tls_context.h"

namespace slipstream {
namespace {

struct Versions {
  bool tls12 = true, tls13 = true;
};

std::vector<absl::string_view> Items(absl::string_view list) {
  std::vector<absl::string_view> items;
  for (const absl::string_view item : absl::StrSplit(list, ',', absl::SkipWhitespace()))
    items.push_back(absl::StripAsciiWhitespace(item));
  return items;
}

// Returns the versions that are named and safe. Older ones are never offered, as with today's releases of Java, whose
// files often still name them.
absl::StatusOr<Versions> ReadVersions(const std::string& setting) {
  const std::vector<absl::string_view> names = Items(setting);
  if (names.empty()) return Versions();
  constexpr std::array<absl::string_view, 5> kUnsafe = {"TLSv1.1", "TLSv1", "SSLv3", "SSLv2Hello", "SSLv2"};
  Versions versions{.tls12 = false, .tls13 = false};
  for (const absl::string_view name : names) {
    if (name == "TLSv1.2")
      versions.tls12 = true;
    else if (name == "TLSv1.3")
      versions.tls13 = true;
    else if (std::ranges::find(kUnsafe, name) == kUnsafe.end())
      return absl::InvalidArgumentError(
          absl::StrCat("ssl.enabled.protocols = '", setting, "': '", name, "' is neither TLSv1.2 nor TLSv1.3"));
  }
  if (!versions.tls12 && !versions.tls13)
    return absl::InvalidArgumentError(
        absl::StrCat("ssl.enabled.protocols = '", setting, "' has neither TLSv1.2 nor TLSv1.3: older ones are unsafe"));
  return versions;
}

// Java lists these among others, though it no longer offers them either: without encryption, or with ciphers that are
// broken. OpenSSL has none of them.
bool IsGivenUp(absl::string_view suite) {
  constexpr std::array<absl::string_view, 9> kParts = {"_NULL",  "_anon_", "_RC4_",  "_DES_", "_3DES_",
                                                       "EXPORT", "_KRB5_", "_ECDH_", "_RC2_"};
  return suite == "TLS_EMPTY_RENEGOTIATION_INFO_SCSV" ||  // no suite: a sign that every client sends
         std::ranges::any_of(kParts, [&](absl::string_view part) { return absl::StrContains(suite, part); });
}

// The suites of this machine's OpenSSL.
class KnownSuites {
 public:
  explicit KnownSuites(SSL_CTX* context) {
    SSL_CTX_set_cipher_list(context, "ALL");
    const std::unique_ptr<SSL, OpenSslFree<SSL_free>> ssl(SSL_new(context));
    offered_ = SSL_get1_supported_ciphers(ssl.get());
  }
  ~KnownSuites() { sk_SSL_CIPHER_free(offered_); }
  KnownSuites(const KnownSuites&) = delete;
  KnownSuites& operator=(const KnownSuites&) = delete;

  // `name` is that of the standard, which Java uses: TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384. nullptr: there is none.
  const SSL_CIPHER* Find(absl::string_view name) const {
    for (int i = 0; i < sk_SSL_CIPHER_num(offered_); ++i) {
      const SSL_CIPHER* const cipher = sk_SSL_CIPHER_value(offered_, i);
      if (name == SSL_CIPHER_standard_name(cipher)) return cipher;
    }
    return nullptr;
  }

 private:
  STACK_OF(SSL_CIPHER) * offered_;
};

bool IsOfTls13(const SSL_CIPHER* cipher) { return absl::string_view(SSL_CIPHER_get_version(cipher)) == "TLSv1.3"; }

absl::Status WrongSuites(const std::string& setting, absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat("ssl.cipher.suites = '", setting, "'", why));
}

// Offers the suites, and leaves out a version for which there are none.
absl::Status OfferSuites(const std::string& setting, SSL_CTX* context, Versions& versions) {
  const std::vector<absl::string_view> names = Items(setting);
  if (names.empty()) return absl::OkStatus();
  const auto is_standard_name = [](absl::string_view name) {
    return absl::StartsWith(name, "TLS_") || absl::StartsWith(name, "SSL_");
  };
  if (std::ranges::none_of(names, is_standard_name)) {  // as librdkafka has it: "ECDHE+AESGCM:!RSA", for TLS 1.2
    const bool known = SSL_CTX_set_cipher_list(context, setting.c_str()) == 1;
    (void)TakeTlsError();
    return known ? absl::OkStatus() : WrongSuites(setting, " names no cipher suite that OpenSSL has");
  }
  const KnownSuites known(context);
  std::vector<absl::string_view> of_tls12, of_tls13;
  for (const absl::string_view name : names) {
    std::string standard_name(name);
    if (absl::StartsWith(name, "SSL_")) standard_name.replace(0, 3, "TLS");
    if (const SSL_CIPHER* const suite = known.Find(standard_name); suite != nullptr)
      (IsOfTls13(suite) ? of_tls13 : of_tls12).emplace_back(SSL_CIPHER_get_name(suite));
    else if (!IsGivenUp(name))
      return WrongSuites(setting, absl::StrCat(": OpenSSL has no suite '", name, "'"));
  }
  versions.tls12 = versions.tls12 && !of_tls12.empty();
  versions.tls13 = versions.tls13 && !of_tls13.empty();
  if (!versions.tls12 && !versions.tls13)
    return WrongSuites(setting, " has no suite for the versions in ssl.enabled.protocols");
  if (!of_tls12.empty()) SSL_CTX_set_cipher_list(context, absl::StrJoin(of_tls12, ":").c_str());
  if (!of_tls13.empty()) SSL_CTX_set_ciphersuites(context, absl::StrJoin(of_tls13, ":").c_str());
  SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE);  // as Java's servers do
  return absl::OkStatus();
}

}  // namespace

absl::Status OfferVersionsAndSuites(const TlsConfig& config, SSL_CTX* context) {
  SLIP_ASSIGN_OR_RETURN(Versions versions, ReadVersions(config.enabled_protocols));
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SLIP_RETURN_IF_ERROR(OfferSuites(config.cipher_suites, context, versions));
  SSL_CTX_set_min_proto_version(context, versions.tls12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(context, versions.tls13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  return absl::OkStatus();
}

}  // namespace slipstream
