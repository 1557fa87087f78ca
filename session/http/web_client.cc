#include "session/http/web_client.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <curl/curl.h>
#include <malloc.h>
#include <openssl/ssl.h>
#include <string.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>

#include "log/status.h"
#include "session/shared_library.h"

namespace slipstream {
namespace {

constexpr size_t kWebResponseBytesMax = 1 << 20;  // tokens and keys have a few KB
constexpr size_t kQuotedBytesMax = 300;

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
  SLIP_LOADED(curl_easy_cleanup);
  SLIP_LOADED(curl_easy_setopt);
  SLIP_LOADED(curl_easy_getinfo);
  SLIP_LOADED(curl_easy_perform);
  SLIP_LOADED(curl_easy_strerror);
  SLIP_LOADED(curl_slist_append);
  SLIP_LOADED(curl_slist_free_all);
};

size_t AppendToBody(char* bytes, size_t /*always one*/, size_t count, void* into) {
  std::string& body = *static_cast<std::string*>(into);
  if (body.size() + count > kWebResponseBytesMax) return 0;
  body.append(bytes, count);
  return count;
}

int StopIfAsked(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::atomic<bool>*>(stop)->load() ? 1 : 0;
}

CURLcode WipePlaintext(CURL*, void* context, void*) {
  SSL_CTX_set_options(static_cast<SSL_CTX*>(context), SSL_OP_CLEANSE_PLAINTEXT);
  return CURLE_OK;
}

absl::Status StatusOfCurl(CURLcode code, absl::string_view why) {
  switch (code) {
    case CURLE_ABORTED_BY_CALLBACK: return absl::CancelledError("stopped");
    case CURLE_PEER_FAILED_VERIFICATION: return absl::UnauthenticatedError(why);
    case CURLE_WRITE_ERROR:
      return absl::UnavailableError(absl::StrCat("the response has more than ", kWebResponseBytesMax, " bytes"));
    default: return absl::UnavailableError(why);
  }
}

}  // namespace

absl::StatusOr<WebResponse> SendWebRequest(const WebRequest& request, const std::atomic<bool>& stop) {
  static const Curl& curl = *new Curl;  // never destroyed: threads may use it while the process ends
  SLIP_RETURN_IF_ERROR(curl.status());
  std::unique_ptr<curl_slist, decltype(curl.curl_slist_free_all)> headers(nullptr, curl.curl_slist_free_all);
  for (const auto& [name, value] : request.headers)
    headers.reset(curl.curl_slist_append(headers.release(), absl::StrCat(name, ": ", value).c_str()));
  WebResponse response;
  std::array<char, CURL_ERROR_SIZE> why{};
  const std::unique_ptr<CURL, decltype(curl.curl_easy_cleanup)> handle(curl.curl_easy_init(), curl.curl_easy_cleanup);
  if (handle == nullptr) return absl::UnavailableError("libcurl cannot start");
  const auto set = [&](CURLoption option, auto value) { return (curl.curl_easy_setopt)(handle.get(), option, value); };
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  set(CURLOPT_HTTPHEADER, headers.get());
  set(CURLOPT_USERAGENT, "slipstream/" SLIPSTREAM_VERSION);
  if (request.method != "GET") set(CURLOPT_POSTFIELDS, request.body.c_str());
  if (request.proxy) {
    set(CURLOPT_PROXY, request.proxy->c_str());
    set(CURLOPT_NOPROXY, "");  // the environment does not count then
  }
  if (!request.trusted_certificates.empty()) {
    std::string certificates = request.trusted_certificates;
    curl_blob blob{certificates.data(), certificates.size(), CURL_BLOB_COPY};
    if (set(CURLOPT_CAINFO_BLOB, &blob) != CURLE_OK)
      return absl::UnimplementedError("a CA of your own needs libcurl 7.77 or newer");
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  if (const char* const tls = curl.curl_version_info(CURLVERSION_NOW)->ssl_version;
      tls != nullptr && absl::StartsWith(tls, "OpenSSL/3."))
    set(CURLOPT_SSL_CTX_FUNCTION, WipePlaintext);
  set(CURLOPT_TIMEOUT_MS, static_cast<long>(request.timeout.count()));
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFOFUNCTION, StopIfAsked);
  set(CURLOPT_XFERINFODATA, &stop);
  set(CURLOPT_WRITEFUNCTION, AppendToBody);
  set(CURLOPT_WRITEDATA, &response.body);
  set(CURLOPT_ERRORBUFFER, why.data());
  if (const CURLcode code = curl.curl_easy_perform(handle.get()); code != CURLE_OK)
    // libcurl may quote the proxy's URL, with its password.
    return StatusOfCurl(
        code, why.front() == '\0' || absl::StrContains(why.data(), '@') ? curl.curl_easy_strerror(code) : why.data());
  long status = 0;
  (curl.curl_easy_getinfo)(handle.get(), CURLINFO_RESPONSE_CODE, &status);
  response.status = static_cast<int>(status);
  return response;
}

std::string EscapeForUrl(absl::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains("-._~", c))
      escaped += c;
    else
      absl::StrAppend(&escaped, "%", absl::AsciiStrToUpper(absl::BytesToHexString({&c, 1})));
  }
  return escaped;
}

std::string JoinQuery(const NamedValues& values) {
  std::string query;
  for (const auto& [name, value] : values)
    absl::StrAppend(&query, query.empty() ? "" : "&", EscapeForUrl(name), "=", EscapeForUrl(value));
  return query;
}

std::string QuoteServer(absl::string_view text, absl::string_view secret) {
  std::string quoted(text);
  if (!secret.empty()) absl::StrReplaceAll({{secret, "(secret)"}, {EscapeForUrl(secret), "(secret)"}}, &quoted);
  std::ranges::replace_if(
      quoted, [](unsigned char c) { return !absl::ascii_isprint(c); }, ' ');
  absl::RemoveExtraAsciiWhitespace(&quoted);
  return quoted.size() <= kQuotedBytesMax ? quoted : quoted.substr(0, kQuotedBytesMax) + "...";
}

}  // namespace slipstream
