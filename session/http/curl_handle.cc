#include "session/http/curl_handle.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <malloc.h>
#include <openssl/ssl.h>
#include <string.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdlib>

#include "log/base/status.h"
#include "session/security/system_cas.h"
#include "session/shared_library.h"

namespace slipstream {
namespace {

// Child processes would inherit the sockets that libcurl opens itself.
curl_socket_t OpenSocketForCurl(void* /*data*/, curlsocktype /*purpose*/, curl_sockaddr* address) {
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

// libcurl copies headers and bodies, so its memory is overwritten when it is freed.
void FreeWiped(void* memory) {
  if (memory != nullptr) ::explicit_bzero(memory, ::malloc_usable_size(memory));
  std::free(memory);
}

void* ReallocateWiped(void* memory, size_t size) {
  void* const larger = std::malloc(size);
  if (larger == nullptr || memory == nullptr) return larger;
  ::memcpy(larger, memory, std::min(size, ::malloc_usable_size(memory)));
  FreeWiped(memory);
  return larger;
}

struct Curl : SharedLibrary {
  Curl() : SharedLibrary("libcurl.so.4", "libcurl4") {
    if (status().ok())
      curl_global_init_mem(CURL_GLOBAL_DEFAULT, std::malloc, FreeWiped, ReallocateWiped, ::strdup, std::calloc);
  }
  SLIP_LOADED(curl_global_init_mem);
  SLIP_LOADED(curl_version_info);
  SLIP_LOADED(curl_easy_init);
  SLIP_LOADED(curl_easy_reset);
  SLIP_LOADED(curl_easy_cleanup);
  SLIP_LOADED(curl_easy_setopt);
  SLIP_LOADED(curl_easy_getinfo);
  SLIP_LOADED(curl_easy_perform);
  SLIP_LOADED(curl_easy_strerror);
  SLIP_LOADED(curl_slist_append);
  SLIP_LOADED(curl_slist_free_all);
  // Of libcurl's OpenSSL. Ours may be linked in, and have other structs. May be null.
  decltype(&::SSL_CTX_set_options) set_tls_options =
      FindInDependencies<decltype(&::SSL_CTX_set_options)>("SSL_CTX_set_options");
};

const Curl& LoadedCurl() {
  static const Curl& curl = *new Curl;  // never destroyed: threads may use it while the process ends
  return curl;
}

CURLcode CleansePlaintextOf(CURL* /*handle*/, void* context, void* /*data*/) {
  LoadedCurl().set_tls_options(static_cast<SSL_CTX*>(context), SSL_OP_CLEANSE_PLAINTEXT);
  return CURLE_OK;
}

}  // namespace

absl::StatusOr<std::unique_ptr<CurlHandle>> CurlHandle::Open() {
  SLIP_RETURN_IF_ERROR(LoadedCurl().status());
  CURL* const handle = LoadedCurl().curl_easy_init();
  if (handle == nullptr) return absl::UnavailableError("libcurl cannot start");
  return std::unique_ptr<CurlHandle>(new CurlHandle(handle));
}

bool CurlHandle::UsesOpenSsl3() {
  const char* const tls = LoadedCurl().curl_version_info(CURLVERSION_NOW)->ssl_version;
  return tls != nullptr && absl::StartsWith(tls, "OpenSSL/3.");
}

CurlHandle::CurlHandle(CURL* handle) : handle_(handle), set_option_(LoadedCurl().curl_easy_setopt) {}

CurlHandle::~CurlHandle() {
  LoadedCurl().curl_easy_cleanup(handle_);
  LoadedCurl().curl_slist_free_all(headers_);
}

void CurlHandle::Clear() {
  LoadedCurl().curl_easy_reset(handle_);
  LoadedCurl().curl_slist_free_all(std::exchange(headers_, nullptr));
}

absl::Status CurlHandle::Prepare(const std::string& method, const std::string& url, const NamedValues& headers,
                                 const std::string& trusted_certificates) {
  for (const auto& [name, value] : headers)
    headers_ = LoadedCurl().curl_slist_append(headers_, absl::StrCat(name, ": ", value).c_str());
  Set(CURLOPT_URL, url.c_str());
  Set(CURLOPT_CUSTOMREQUEST, method.c_str());
  Set(CURLOPT_HTTPHEADER, headers_);
  Set(CURLOPT_USERAGENT, "slipstream/" SLIPSTREAM_VERSION);
  Set(CURLOPT_NOSIGNAL, 1L);
  Set(CURLOPT_OPENSOCKETFUNCTION, OpenSocketForCurl);
  Set(CURLOPT_ERRORBUFFER, why_.data());
  const SystemCas cas = FindSystemCas();
  Set(CURLOPT_PROXY_CAINFO, cas.file);
  Set(CURLOPT_PROXY_CAPATH, cas.directory);
  if (trusted_certificates.empty()) {
    Set(CURLOPT_CAINFO, cas.file);
    Set(CURLOPT_CAPATH, cas.directory);
    return absl::OkStatus();
  }
  std::string certificates = trusted_certificates;
  curl_blob blob{certificates.data(), certificates.size(), CURL_BLOB_COPY};
  if (Set(CURLOPT_CAINFO_BLOB, &blob) != CURLE_OK)
    return absl::UnimplementedError("a custom CA certificate needs libcurl 7.77 or newer");
  Set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  return absl::OkStatus();
}

absl::Status CurlHandle::Present(const Secret& certificate_and_key) {
  const absl::string_view pem = certificate_and_key.Reveal();
  curl_blob blob{const_cast<char*>(pem.data()), pem.size(), CURL_BLOB_COPY};
  if (Set(CURLOPT_SSLCERT_BLOB, &blob) != CURLE_OK || Set(CURLOPT_SSLKEY_BLOB, &blob) != CURLE_OK)
    return absl::UnimplementedError("a client's certificate needs libcurl 7.71 or newer, with OpenSSL");
  return absl::OkStatus();
}

void CurlHandle::WipePlaintext() {
  if (UsesOpenSsl3() && LoadedCurl().set_tls_options != nullptr) Set(CURLOPT_SSL_CTX_FUNCTION, CleansePlaintextOf);
}

CURLcode CurlHandle::Perform() { return LoadedCurl().curl_easy_perform(handle_); }

absl::Status CurlHandle::StatusOf(CURLcode code) const {
  if (code == CURLE_OK) return absl::OkStatus();
  if (code == CURLE_ABORTED_BY_CALLBACK) return absl::CancelledError("stopped");
  // libcurl may quote the proxy's URL, with its password.
  const char* const why =
      why_.front() == '\0' || absl::StrContains(why_.data(), '@') ? LoadedCurl().curl_easy_strerror(code) : why_.data();
  const bool is_untrusted = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;
  return is_untrusted ? absl::UnauthenticatedError(why) : absl::UnavailableError(why);
}

int CurlHandle::response_status() const {
  long status = 0;
  (LoadedCurl().curl_easy_getinfo)(handle_, CURLINFO_RESPONSE_CODE, &status);
  return static_cast<int>(status);
}

std::chrono::seconds CurlHandle::retry_after() const {
  curl_off_t seconds = 0;
  (LoadedCurl().curl_easy_getinfo)(handle_, CURLINFO_RETRY_AFTER, &seconds);
  return std::chrono::seconds(std::clamp<curl_off_t>(seconds, 0, 86'400));
}

}  // namespace slipstream
