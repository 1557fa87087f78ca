#include "session/security/certificate_store.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "log/io/file_io.h"
#include "session/security/java_store.h"
#include "session/security/old_algorithms.h"
#include "session/security/tls_context.h"

namespace slipstream {
namespace {

constexpr uint64_t kStoreBytesMax = 16 << 20;
constexpr size_t kPemLineBytes = 64;

absl::Status StoreError(absl::string_view source, absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat(source, ": ", why));
}

// Breaks the text inside a PEM block into lines, which the properties files of Java clients may have without.
std::string ReflowPem(absl::string_view text) {
  std::string pem;
  pem.reserve(text.size() + text.size() / kPemLineBytes + 64);
  constexpr absl::string_view kBegin = "-----BEGIN ", kEnd = "-----END ", kDashes = "-----";
  for (;;) {
    const size_t begin = text.find(kBegin);
    if (begin == absl::string_view::npos) return pem;
    const size_t body = text.find(kDashes, begin + kBegin.size());
    const size_t end = body == absl::string_view::npos ? body : text.find(kEnd, body);
    const size_t after = end == absl::string_view::npos ? end : text.find(kDashes, end + kEnd.size());
    if (after == absl::string_view::npos) return pem;
    const size_t body_begin = body + kDashes.size();
    const absl::string_view inside = text.substr(body_begin, end - body_begin);
    absl::StrAppend(&pem, text.substr(begin, body_begin - begin), "\n");
    if (absl::StrContains(absl::StripAsciiWhitespace(inside), "\n")) {
      absl::StrAppend(&pem, absl::StripAsciiWhitespace(inside));
    } else {
      size_t column = 0;
      for (const char c : inside) {
        if (absl::ascii_isspace(static_cast<unsigned char>(c))) continue;
        if (column++ == kPemLineBytes) {
          pem += '\n';
          column = 1;
        }
        pem += c;
      }
    }
    absl::StrAppend(&pem, "\n", text.substr(end, after + kDashes.size() - end), "\n");
    text.remove_prefix(after + kDashes.size());
  }
}

int GivePassword(char* buffer, int size, int, void* given) {
  const absl::string_view password = static_cast<const Secret*>(given)->Reveal();
  if (password.empty() || password.size() > static_cast<size_t>(size)) return -1;
  std::ranges::copy(password, buffer);
  return static_cast<int>(password.size());
}

// Returns true if OpenSSL lacks the cipher that a key is locked with, and forgets its errors. `why` gets the newest.
bool LacksCipher(std::string& why) {
  bool lacks = false;
  const unsigned long newest = ERR_peek_last_error();
  while (const unsigned long error = ERR_get_error()) {
    const int reason = ERR_GET_REASON(error);
    lacks = lacks || (ERR_GET_LIB(error) == ERR_LIB_EVP &&
                      (reason == ERR_R_UNSUPPORTED || reason == EVP_R_UNSUPPORTED_ALGORITHM));
  }
  const char* const reason = ERR_reason_error_string(newest);
  why = reason != nullptr ? reason : "unknown error";
  return lacks;
}

KeyPtr ReadPemKey(const std::string& pem, const Secret& password, OSSL_LIB_CTX* algorithms) {
  const BioPtr keys(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  return KeyPtr(PEM_read_bio_PrivateKey_ex(keys.get(), nullptr, GivePassword, const_cast<Secret*>(&password),
                                           algorithms, nullptr));
}

// Reads the first key of a PEM text.
absl::StatusOr<KeyPtr> ReadPemKey(const std::string& pem, const Secret& password) {
  KeyPtr key = ReadPemKey(pem, password, nullptr);
  std::string why;
  if (key == nullptr && LacksCipher(why)) {
    if (OldAlgorithms() == nullptr) return absl::UnimplementedError(kInstallOldAlgorithms);
    if (const KeyPtr old = ReadPemKey(pem, password, OldAlgorithms()); old != nullptr) key = ToDefaultContext(*old);
    if (key == nullptr) (void)LacksCipher(why);
  }
  ERR_clear_error();
  if (key != nullptr) return key;
  return absl::InvalidArgumentError(absl::StrCat(password.empty()
                                                     ? "cannot read the key; is ssl.key.password missing? ("
                                                     : "cannot read the key; is ssl.key.password wrong? (",
                                                 why, ")"));
}

Pkcs12Ptr ParsePkcs12(absl::string_view bytes, OSSL_LIB_CTX* algorithms) {
  const BioPtr bio(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
  PKCS12* store = algorithms == nullptr ? nullptr : PKCS12_init_ex(NID_pkcs7_data, algorithms, nullptr);
  return Pkcs12Ptr(d2i_PKCS12_bio(bio.get(), &store));
}

bool OpenPkcs12(PKCS12& pkcs12, const char* password, CertificateStore& store) {
  EVP_PKEY* key = nullptr;
  X509* certificate = nullptr;
  STACK_OF(X509)* others = nullptr;
  if (PKCS12_parse(&pkcs12, password, &key, &certificate, &others) != 1) return false;
  store.key.reset(key);
  if (certificate != nullptr) store.certificates.emplace_back(certificate);
  for (int i = 0; i < sk_X509_num(others); ++i) store.certificates.emplace_back(sk_X509_value(others, i));
  sk_X509_free(others);
  return true;
}

absl::StatusOr<CertificateStore> ReadPkcs12(absl::string_view bytes, const Secret& password, absl::string_view source) {
  const Pkcs12Ptr pkcs12 = ParsePkcs12(bytes, nullptr);
  if (pkcs12 == nullptr) {
    ERR_clear_error();
    return StoreError(source,
                      "neither PEM nor PKCS12 nor JKS: convert it with keytool -importkeystore -deststoretype PKCS12");
  }
  std::string revealed(password.Reveal());
  CertificateStore store;
  bool opened = OpenPkcs12(*pkcs12, revealed.c_str(), store);
  std::string why;
  // The password is right if the store's checksum is, even if the cipher is one of older releases of Java.
  if (!opened && LacksCipher(why) && PKCS12_verify_mac(pkcs12.get(), revealed.c_str(), -1) == 1) {
    if (OldAlgorithms() == nullptr) {
      Wipe(revealed);
      return StoreError(source, absl::StrCat(kInstallOldAlgorithms,
                                             ", or convert it with keytool -importkeystore -deststoretype PKCS12"));
    }
    const Pkcs12Ptr old = ParsePkcs12(bytes, OldAlgorithms());
    opened = old != nullptr && OpenPkcs12(*old, revealed.c_str(), store);
    if (!opened) (void)LacksCipher(why);
    if (opened && store.key != nullptr) store.key = ToDefaultContext(*store.key);
  }
  Wipe(revealed);
  ERR_clear_error();
  if (opened) return store;
  return StoreError(source, absl::StrCat("cannot open this PKCS12 store; is its password right? (", why, ")"));
}

}  // namespace

absl::StatusOr<CertificateStore> ReadPem(absl::string_view text, const Secret& password, absl::string_view source) {
  CertificateStore store;
  std::string pem = ReflowPem(text);
  const BioPtr certificates(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  while (X509* const next = PEM_read_bio_X509(certificates.get(), nullptr, nullptr, nullptr))
    store.certificates.emplace_back(next);
  const bool damaged = ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE;
  const std::string why = TakeTlsError();
  if (damaged) return StoreError(source, absl::StrCat("damaged certificate (", why, ")"));
  absl::Status read;
  if (absl::StrContains(pem, "PRIVATE KEY-----")) {
    absl::StatusOr<KeyPtr> key = ReadPemKey(pem, password);
    if (key.ok())
      store.key = *std::move(key);
    else
      read = StoreError(source, key.status().message());
  }
  Wipe(pem);
  if (!read.ok()) return read;
  return store;
}

absl::StatusOr<CertificateStore> ReadStoreFile(const std::string& path, const Secret& password,
                                               absl::string_view setting) {
  if (absl::StrContains(path, "-----BEGIN ") || absl::StrContains(path, '\0'))
    return StoreError(setting, "it has the content of a file, but its path is wanted");
  const std::string source = absl::StrCat(setting, " '", path, "'");
  absl::StatusOr<std::string> bytes = ReadUserFile(path, kStoreBytesMax);
  // Settings leave a reference as it is written if it stands for no path.
  if (!bytes.ok() && absl::StartsWith(path, "${"))
    return StoreError(source, "a path is wanted here, not the content of a file or the name of a variable");
  if (!bytes.ok()) return StoreError(source, bytes.status().message());
  absl::StatusOr<CertificateStore> store;
  if (IsJavaStore(*bytes)) {
    store = ReadJavaStore(*bytes, password);
    if (!store.ok())
      store = StoreError(source, absl::StrCat("cannot read this JKS store: ", store.status().message(),
                                              "; keytool -importkeystore -srckeystore ", path, " -destkeystore ", path,
                                              ".p12 -deststoretype PKCS12 converts it"));
  } else if (absl::StrContains(*bytes, "-----BEGIN ")) {
    store = ReadPem(*bytes, password, source);
  } else {
    store = ReadPkcs12(*bytes, password, source);
  }
  Wipe(*bytes);
  return store;
}

bool OrderChain(CertificateStore& store) {
  std::vector<CertificatePtr>& all = store.certificates;
  const auto own = std::ranges::find_if(all, [&](const CertificatePtr& certificate) {
    return X509_check_private_key(certificate.get(), store.key.get()) == 1;
  });
  ERR_clear_error();
  if (own == all.end()) return false;
  std::rotate(all.begin(), own, own + 1);
  for (auto last = all.begin(); last + 1 != all.end(); ++last) {
    const auto issuer = std::find_if(last + 1, all.end(), [&](const CertificatePtr& certificate) {
      return X509_check_issued(certificate.get(), last->get()) == X509_V_OK;
    });
    if (issuer == all.end()) break;
    std::rotate(last + 1, issuer, issuer + 1);
  }
  return true;
}

}  // namespace slipstream
