#include "session/security/scram.h"

#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <utility>

#include "log/base/check.h"

namespace slipstream {
namespace {

const EVP_MD* HashOf(SaslMechanism mechanism) {
  return mechanism == SaslMechanism::kScramSha256 ? EVP_sha256() : EVP_sha512();
}

const unsigned char* Unsigned(absl::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

}  // namespace

std::string ScramHmac(SaslMechanism mechanism, absl::string_view key, absl::string_view text) {
  std::string result(EVP_MAX_MD_SIZE, '\0');
  unsigned int size = 0;
  SLIP_CHECK(HMAC(HashOf(mechanism), key.data(), static_cast<int>(key.size()), Unsigned(text), text.size(),
                  reinterpret_cast<unsigned char*>(result.data()), &size) != nullptr);
  result.resize(size);
  return result;
}

std::string ScramHash(SaslMechanism mechanism, absl::string_view text) {
  std::string result(EVP_MAX_MD_SIZE, '\0');
  unsigned int size = 0;
  SLIP_CHECK(EVP_Digest(text.data(), text.size(), reinterpret_cast<unsigned char*>(result.data()), &size,
                        HashOf(mechanism), nullptr) == 1);
  result.resize(size);
  return result;
}

ScramKeys MakeScramKeys(SaslMechanism mechanism, const Secret& password, absl::string_view salt, int32_t iterations) {
  const EVP_MD* const hash = HashOf(mechanism);
  std::string salted(static_cast<size_t>(EVP_MD_get_size(hash)), '\0');
  const absl::string_view text = password.Reveal();
  SLIP_CHECK(PKCS5_PBKDF2_HMAC(text.data(), static_cast<int>(text.size()), Unsigned(salt),
                               static_cast<int>(salt.size()), iterations, hash, static_cast<int>(salted.size()),
                               reinterpret_cast<unsigned char*>(salted.data())) == 1);
  ScramKeys keys;
  keys.client_key = ScramHmac(mechanism, salted, "Client Key");
  keys.server_key = ScramHmac(mechanism, salted, "Server Key");
  keys.stored_key = ScramHash(mechanism, keys.client_key);
  Wipe(salted);
  return keys;
}

ScramCredential MakeScramCredential(SaslMechanism mechanism, const Secret& password) {
  ScramCredential credential;
  credential.salt = MakeScramNonce();
  ScramKeys keys = MakeScramKeys(mechanism, password, credential.salt, credential.iterations);
  credential.stored_key = std::move(keys.stored_key);
  credential.server_key = std::move(keys.server_key);
  return credential;
}

std::string Xor(std::string a, absl::string_view b) {
  SLIP_CHECK_EQ(a.size(), b.size());
  for (size_t i = 0; i < a.size(); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

std::string MakeScramNonce() {
  unsigned char random[kScramNonceBytes];
  SLIP_CHECK(RAND_bytes(random, sizeof(random)) == 1);
  return absl::Base64Escape({reinterpret_cast<const char*>(random), sizeof(random)});
}

std::string EscapeScramName(absl::string_view name) { return absl::StrReplaceAll(name, {{"=", "=3D"}, {",", "=2C"}}); }

absl::StatusOr<std::string> UnescapeScramName(absl::string_view text) {
  std::string name = absl::StrReplaceAll(text, {{"=2C", ","}, {"=3D", "="}});
  if (EscapeScramName(name) != text) return absl::DataLossError("SCRAM: the user name is not escaped");
  return name;
}

absl::StatusOr<std::string> ScramAttribute(absl::string_view message, char name) {
  for (const absl::string_view part : absl::StrSplit(message, ','))
    if (part.size() >= 2 && part[0] == name && part[1] == '=') return std::string(part.substr(2));
  return absl::DataLossError(absl::StrCat("SCRAM: the message has no attribute '", std::string(1, name), "'"));
}

}  // namespace slipstream
