#include "session/security/tls_context.h"

#include <absl/strings/str_cat.h>
#include <dlfcn.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <iterator>
#include <mutex>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "session/security/certificate_store.h"
#include "session/security/system_cas.h"
#include "session/security/tls_offer.h"

namespace slipstream {
namespace {

constexpr size_t kContextsKept = 16;
// OpenSSL reads this much from a socket at once, so several records, which have at most 16 KiB.
constexpr size_t kReadAheadBytes = 64 << 10;
// For private keys, in memory that core files leave out.
constexpr size_t kSecureHeapBytes = 1 << 20, kSecureHeapBlockMin = 32;

absl::Status CertificateFileError(absl::string_view source, absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat(source, ": ", why));
}

// Returns the location itself, or the *.crt and *.pem files below it. Names that begin with a dot are left out:
// Kubernetes keeps the earlier content of a Secret under those.
std::vector<std::string> TruststoreFilesAt(const std::string& location) {
  std::error_code error, ignored;
  if (!std::filesystem::is_directory(location, ignored)) return {location};
  std::vector<std::string> files;
  for (std::filesystem::recursive_directory_iterator each(location, error), end; !error && each != end;
       each.increment(error)) {
    const std::filesystem::path& path = each->path();
    if (path.filename().string().starts_with('.'))
      each.disable_recursion_pending();
    else if ((path.extension() == ".crt" || path.extension() == ".pem") && each->is_regular_file(ignored))
      files.push_back(path);
  }
  std::ranges::sort(files);
  return files;
}

absl::StatusOr<CertificateStore> ReadTruststore(const TlsConfig& config) {
  CertificateStore all;
  for (const std::string& file : TruststoreFilesAt(config.truststore_location)) {
    SLIP_ASSIGN_OR_RETURN(CertificateStore one,
                          ReadStoreFile(file, config.truststore_password, "ssl.truststore.location"));
    std::ranges::move(one.certificates, std::back_inserter(all.certificates));
  }
  return all;
}

absl::Status TrustCertificates(const TlsConfig& config, TlsRole role, SSL_CTX* context) {
  const bool is_text = !config.truststore_certificates.empty();
  if (!is_text && config.truststore_location.empty()) {
    if (role != TlsRole::kClient)
      return absl::InvalidArgumentError(
          "ssl.truststore.location is missing: without it, ssl.client.auth would accept any client certificate from a "
          "CA that the system trusts. Set it to the file with the CA of your clients");
    SSL_CTX_set_default_verify_store(context);
    const SystemCas cas = FindSystemCas();
    if (cas.file != nullptr) SSL_CTX_load_verify_file(context, cas.file);
    if (cas.directory != nullptr) SSL_CTX_load_verify_dir(context, cas.directory);
    ERR_clear_error();  // without CAs the handshake fails, and says why
    return absl::OkStatus();
  }
  SLIP_ASSIGN_OR_RETURN(const CertificateStore store,
                        is_text ? ReadPem(config.truststore_certificates, Secret(), "ssl.truststore.certificates ")
                                : ReadTruststore(config));
  if (store.certificates.empty())
    return CertificateFileError(is_text ? "ssl.truststore.certificates "
                                        : absl::StrCat("ssl.truststore.location '", config.truststore_location, "'"),
                                "has no certificate in it");
  for (const CertificatePtr& certificate : store.certificates)
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate.get());
  // As in Java, a certificate in the truststore is enough, also without the ones above it.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  return absl::OkStatus();
}

absl::Status PresentCertificate(const TlsConfig& config, SSL_CTX* context) {
  if (!config.has_certificate()) return absl::OkStatus();
  const bool is_text = !config.certificate_chain.empty();
  const std::string source = is_text ? std::string("ssl.keystore.certificate.chain ")
                                     : absl::StrCat("ssl.keystore.location '", config.certificate_location, "'");
  SLIP_ASSIGN_OR_RETURN(CertificateStore store, is_text ? ReadPem(config.certificate_chain, config.key_password, source)
                                                        : ReadStoreFile(config.certificate_location,
                                                                        config.key_password, "ssl.keystore.location"));
  if (!config.key.empty()) {
    SLIP_ASSIGN_OR_RETURN(CertificateStore keys,
                          ReadPem(config.key.Reveal(), config.key_password, "ssl.keystore.key "));
    store.key = std::move(keys.key);
  } else if (!config.key_location.empty()) {
    SLIP_ASSIGN_OR_RETURN(CertificateStore keys,
                          ReadStoreFile(config.key_location, config.key_password, "ssl.key.location"));
    store.key = std::move(keys.key);
  }
  if (store.certificates.empty()) return CertificateFileError(source, "has no certificate in it");
  if (store.key == nullptr)
    return CertificateFileError(source,
                                "the private key is missing: put the key into the same file, or set ssl.key.location");
  if (!OrderChain(store)) return CertificateFileError(source, "certificate and key do not belong together");
  const bool used = SSL_CTX_use_certificate(context, store.certificates.front().get()) == 1 &&
                    SSL_CTX_use_PrivateKey(context, store.key.get()) == 1;
  const std::string why = TakeTlsError();
  if (!used) return CertificateFileError(source, absl::StrCat("OpenSSL does not use this certificate: ", why));
  for (size_t i = 1; i < store.certificates.size(); ++i) SSL_CTX_add1_chain_cert(context, store.certificates[i].get());
  return absl::OkStatus();
}

absl::StatusOr<TlsContext> BuildContext(const TlsConfig& config, TlsRole role) {
  const TlsContext context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* const raw = context.get();
  // A frame has its own length, so an end without close_notify cannot cut one unnoticed. Many peers send none.
  SSL_CTX_set_options(raw, SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(raw, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_read_ahead(raw, 1);
  SSL_CTX_set_default_read_buffer_len(raw, kReadAheadBytes);
  SLIP_RETURN_IF_ERROR(OfferVersionsAndSuites(config, raw));
  const bool client = role == TlsRole::kClient;
  if (!client) SSL_CTX_set_options(raw, SSL_OP_CLEANSE_PLAINTEXT);  // passwords of clients
  if (client || role != TlsRole::kServer) SLIP_RETURN_IF_ERROR(TrustCertificates(config, role, raw));
  SLIP_RETURN_IF_ERROR(PresentCertificate(config, raw));
  if (!client && !config.has_certificate())
    return absl::InvalidArgumentError("ssl.keystore.location is missing: a server needs a certificate with its key");
  SSL_CTX_set_verify(raw,
                     role == TlsRole::kServer               ? SSL_VERIFY_NONE
                     : role == TlsRole::kServerWithClientId ? SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT
                                                            : SSL_VERIFY_PEER,
                     nullptr);
  return context;
}

// What changes when a file is replaced or written again.
using FileStamp = std::array<int64_t, 4>;

std::vector<FileStamp> StampsOf(const TlsConfig& config) {
  std::vector<FileStamp> stamps;
  std::vector<std::string> paths = TruststoreFilesAt(config.truststore_location);
  paths.insert(paths.end(), {config.certificate_location, config.key_location});
  stamps.reserve(paths.size());
  for (const std::string& path : paths) {
    struct stat found = {};
    if (!path.empty() && ::stat(path.c_str(), &found) != 0) found = {};
    stamps.push_back({static_cast<int64_t>(found.st_ino), found.st_size, found.st_mtim.tv_sec, found.st_mtim.tv_nsec});
  }
  return stamps;
}

struct KeptContext {
  TlsConfig config;
  TlsRole role;
  std::vector<FileStamp> stamps;
  TlsContext context;
  std::vector<FileStamp> unusable;  // what the files were when a server reported them; empty: they were good
};

// OpenSSL would free its state at exit, under threads that still use it. Only its first user in a process can prevent
// that, so this runs when the code is loaded.
[[maybe_unused]] const int kOpenSslOutlivesExit = OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);

void KeepKeysOutOfCoreFiles() {
  // LeakSanitizer does not scan the secure heap, and would report OpenSSL's random generators. A program that embeds
  // this library may have the sanitizer although the library is built without it.
  if (::dlsym(RTLD_DEFAULT, "__lsan_do_leak_check") != nullptr) return;
  if (CRYPTO_secure_malloc_initialized() == 0) CRYPTO_secure_malloc_init(kSecureHeapBytes, kSecureHeapBlockMin);
}

}  // namespace

absl::StatusOr<TlsContext> TlsContextFor(const TlsConfig& config, TlsRole role) {
  return TlsContextOfServer(config, role, nullptr);
}

absl::StatusOr<TlsContext> TlsContextOfServer(const TlsConfig& config, TlsRole role,
                                              const std::function<void(const absl::Status&)>& on_trouble) {
  static std::mutex mutex;
  static std::vector<KeptContext>& kept = *new std::vector<KeptContext>;
  const std::lock_guard lock(mutex);
  static const bool once = (KeepKeysOutOfCoreFiles(), true);
  (void)once;
  std::vector<FileStamp> stamps = StampsOf(config);
  const auto found =
      std::ranges::find_if(kept, [&](const KeptContext& one) { return one.role == role && one.config == config; });
  const bool keeps_old = found != kept.end() && on_trouble != nullptr;
  if (found != kept.end() && found->stamps == stamps) return found->context;
  if (keeps_old && found->unusable == stamps) return found->context;
  absl::StatusOr<TlsContext> context = BuildContext(config, role);
  if (!context.ok() && keeps_old) {
    found->unusable = std::move(stamps);
    on_trouble(Annotate(context.status(), "connections keep using the previous certificate"));
    return found->context;
  }
  if (!context.ok()) return context;
  if (found != kept.end()) kept.erase(found);
  if (kept.size() == kContextsKept) kept.erase(kept.begin());
  kept.push_back({config, role, std::move(stamps), *context, {}});
  return context;
}

std::string TakeTlsError() {
  const unsigned long error = ERR_peek_last_error();
  ERR_clear_error();
  const char* const reason = error == 0 ? nullptr : ERR_reason_error_string(error);
  return reason != nullptr ? reason : error != 0 ? absl::StrCat("OpenSSL error ", error) : "unknown error";
}

}  // namespace slipstream
